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
 * The demo step that verifies that the global DNS name of a headless Service lists the pod at the client's site first. It runs once with the cloud connected, and again after that pod has restarted during the cloud outage.
 */
record NearestName(boolean inCut) implements DemoStep {
    private static final String NAME = "tills.default.svc.global";

    @Override
    public String name() {
        return inCut
                ? "DNS returns the pod's new address during the cloud outage"
                : "DNS lists the nearest pod first";
    }

    @Override
    public String run(DemoStage stage) {
        var lab = stage.lab();
        var service = stage.service();
        if (service == null) {
            return "skipped: the demo Service was not created";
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
                    ("expected %s first among the addresses %s, but %s resolves to" + " %s; run 'selvedge resolve %3$s' for details")
                            .formatted(address, running, NAME, named.get()));
        }
        return "%s resolves to %s; the first address belongs to the nearest pod, %s".formatted(NAME, named.get(), service.pod());
    }

    private static boolean isRight(List<String> named, String nearest, List<String> running) {
        return named.indexOf(nearest) == 0
                && named.size() == running.size()
                && named.containsAll(running);
    }
}
