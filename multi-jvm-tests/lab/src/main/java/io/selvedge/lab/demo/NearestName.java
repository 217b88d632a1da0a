// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.Await;
import io.selvedge.lab.Dig;
import io.selvedge.lab.LabException;
import io.selvedge.lab.ServiceManifest;
import java.util.List;
import java.util.function.Supplier;

/**
 * A global name of the same pods lists first the one on the client's site: while all is well, and
 * when that has come back in the cut.
 */
record NearestName(boolean inCut) implements DemoStep {
    private static final String NAME = "tills.default.svc.global";

    @Override
    public String name() {
        return inCut
                ? "its name follows it, with no API either"
                : "a name lists the nearest pod first";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var service = stage.service();
        if (service == null) {
            return "nothing to show without a service";
        }
        if (!inCut) {
            new ServiceManifest("tills", "None", "", "", service.pods()).apply(lab);
        }
        var address = lab.podAddress(service.pod());
        var running = service.pods().stream().map(lab::podAddress).toList();
        Supplier<List<String>> named =
                () ->
                        Dig.from(service.call().from(), NAME, address.contains(":") ? "AAAA" : "A")
                                .values();
        if (!Await.until(NearestFirst.PATIENCE, () -> isRight(named.get(), address, running))) {
            throw new LabException(
                    "%s is the nearest of %s, and %s is %s: see 'selvedge resolve %3$s'"
                            .formatted(address, running, NAME, named.get()));
        }
        return "%s is %s; the first is %s".formatted(NAME, named.get(), service.pod());
    }

    private static boolean isRight(List<String> named, String nearest, List<String> running) {
        return named.indexOf(nearest) == 0
                && named.size() == running.size()
                && named.containsAll(running);
    }
}
