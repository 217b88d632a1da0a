// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.Commands;
import io.selvedge.model.Cidr;
import io.selvedge.plan.IpResource.ProbePod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Where the probe pod of a node lives: a named network namespace, as the runtime's pods have,
 * joined to the CNI bridge by a cable. What it was made for is written on the cable last, so that
 * one half made is made again.
 */
public record ProbeNamespace(Commands commands, String name) {
    static final String ALIAS = "selvedge-probe:";
    static final String CABLE = "selvedge-probe";

    /** Runs commands in it, as a process of a pod would. */
    public Commands inside() {
        var prefix = new ArrayList<>(commands.prefix());
        prefix.addAll(List.of("nsenter", "--net=/run/netns/" + name));
        return new Commands(prefix, commands.timeout());
    }

    /**
     * Whether it has its routes still, and so its addresses: of its inside the kernel tells
     * nothing.
     */
    boolean isWhole(ProbePod pod) throws IOException {
        var listed =
                inside().attempt(
                                Map.of(), "", List.of("ip", "-j", "route", "show", "table", "all"));
        var routed =
                IpListing.objects(listed.exit() == 0 ? listed.stdout() : "").stream()
                        .map(route ->
                                IpListing.cidr(
                                        IpListing.text(route, "dst"),
                                        null,
                                        route.containsKey("pref")))
                        .collect(Collectors.toSet());
        return pod.podCidrs().stream()
                .allMatch(
                        cidr -> routed.contains(cidr) && routed.contains(Cidr.of(cidr.base(), 0)));
    }

    void make(ProbePod pod) throws IOException {
        remove();
        batch(
                List.of("ip", "-batch", "-"),
                "netns add " + name,
                "link add dev %s type veth peer name eth0 netns %s".formatted(CABLE, name),
                "link set dev %s master %s up".formatted(CABLE, pod.bridge()));
        var lines = new ArrayList<>(List.of("link set dev lo up", "link set dev eth0 up"));
        for (var cidr : pod.podCidrs().reversed()) {
            var address = Objects.requireNonNull(cidr.probe());
            lines.add(
                    "address add %s/%d dev eth0%s"
                            .formatted(address, cidr.length(), cidr.isV6() ? " nodad" : ""));
            lines.add("route replace default via " + cidr.gateway()); // the first of a family stays
        }
        batch(List.of("ip", "-n", name, "-batch", "-"), lines.toArray(String[]::new));
        var cidrs = pod.podCidrs().stream().map(Objects::toString).collect(Collectors.joining(","));
        batch(List.of("ip", "-batch", "-"), "link set dev " + CABLE + " alias " + ALIAS + cidrs);
    }

    /** Neither need be there. */
    public void remove() throws IOException {
        commands.attempt(Map.of(), "", List.of("ip", "link", "del", "dev", CABLE));
        commands.attempt(Map.of(), "", List.of("ip", "netns", "del", name));
    }

    private void batch(List<String> command, String... lines) throws IOException {
        commands.run(String.join("\n", lines) + "\n", command.toArray(String[]::new));
    }
}
