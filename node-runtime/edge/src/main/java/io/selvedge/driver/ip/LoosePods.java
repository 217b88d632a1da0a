// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.Commands;
import io.selvedge.plan.IpResource.PodBridge;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Pods whose cable is in no bridge, for somebody pulled it or deleted the bridge: no runtime looks
 * at that again, and the probe, which is plugged in anew, would not show it. Such a cable is ours
 * when its other end has an address of our pods.
 */
record LoosePods(Commands commands) {
    /** The names of their cables, among those of {@code ip -j -d address show}. */
    List<String> of(PodBridge bridge, List<Map<String, Object>> links) throws IOException {
        var loose = IpListing.looseCables(links);
        if (loose.isEmpty()) {
            return List.of();
        }
        var names = IpListing.namespaces(list("netns", "list-id"));
        var ours = new ArrayList<String>();
        for (var cable : loose) {
            var pod = names.get(cable.namespace());
            if (pod != null
                    && IpListing.addressesOf(list("-n", pod, "address", "show"), cable.otherEnd())
                            .anyMatch(address ->
                                    bridge.podCidrs().stream()
                                            .anyMatch(cidr -> cidr.contains(address)))) {
                ours.add(cable.name());
            }
        }
        return ours;
    }

    /** Lines for {@code ip -batch} that plug them in as the bridge plugin did. */
    List<String> plugs(PodBridge bridge, List<Map<String, Object>> links) throws IOException {
        var lines = new ArrayList<String>();
        for (var cable : of(bridge, links)) {
            lines.add("link set dev %s master %s".formatted(cable, bridge.name()));
            lines.add("link set dev %s type bridge_slave hairpin on".formatted(cable));
        }
        return lines;
    }

    /** Nothing of a pod that has ended meanwhile. */
    private List<Map<String, Object>> list(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("ip", "-j"));
        command.addAll(List.of(arguments));
        var listed = commands.attempt(Map.of(), "", command);
        return listed.exit() == 0 ? IpListing.objects(listed.stdout()) : List.of();
    }
}
