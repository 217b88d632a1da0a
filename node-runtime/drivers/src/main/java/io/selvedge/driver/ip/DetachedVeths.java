// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.Commands;
import io.selvedge.plan.IpResource.PodBridge;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Pods whose cable is in no bridge, for somebody pulled it or deleted the bridge: no runtime looks
 * at that again, and the probe, which is plugged in anew, would not show it. Such a cable is ours
 * when its other end has an address of our pods.
 */
record DetachedVeths(Commands commands) {
    /** Their namespaces by cable, among the devices of {@code ip -j -d address show}. */
    Map<String, String> of(PodBridge bridge, List<Map<String, Object>> links) throws IOException {
        return ours(bridge, IpListing.looseCables(links));
    }

    /** In words, those whom somebody has plugged into another bridge, which is not ours to undo. */
    @Nullable String astray(PodBridge bridge, List<Map<String, Object>> links) throws IOException {
        var cables = ours(bridge, IpListing.cablesBeside(bridge.name(), links)).keySet();
        return cables.isEmpty()
                ? null
                : "%d pods hang on another bridge than %s, and reach nobody: restart them, or 'ip link set %s nomaster'"
                        .formatted(cables.size(), bridge.name(), cables.iterator().next());
    }

    private Map<String, String> ours(PodBridge bridge, List<IpListing.Cable> loose)
            throws IOException {
        if (loose.isEmpty()) {
            return Map.of();
        }
        var names = IpListing.namespaces(list("netns", "list-id"));
        var ours = new TreeMap<String, String>();
        for (var cable : loose) {
            var pod = names.get(cable.namespace());
            if (pod != null
                    && IpListing.addressesOf(list("-n", pod, "address", "show"), cable.otherEnd())
                            .anyMatch(address ->
                                    bridge.podCidrs().stream()
                                            .anyMatch(cidr -> cidr.contains(address)))) {
                ours.put(cable.name(), pod);
            }
        }
        return ours;
    }

    /**
     * As the bridge plugin did; and they ask anew for their gateway, which may be another bridge.
     * One that has ended is left alone.
     */
    void plugIn(PodBridge bridge, List<Map<String, Object>> links) throws IOException {
        for (var loose : of(bridge, links).entrySet()) {
            var lines =
                    "link set dev %1$s master %2$s\nlink set dev %1$s type bridge_slave hairpin on\n"
                            .formatted(loose.getKey(), bridge.name());
            commands.attempt(Map.of(), lines, List.of("ip", "-batch", "-"));
            for (var cidr : bridge.podCidrs()) {
                commands.attempt(
                        Map.of(),
                        "",
                        List.of(
                                "ip",
                                "-n",
                                loose.getValue(),
                                "neighbour",
                                "flush",
                                "to",
                                cidr.gateway().toString()));
            }
        }
    }

    /** Nothing of a pod that has ended meanwhile. */
    private List<Map<String, Object>> list(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of("ip", "-j"));
        command.addAll(List.of(arguments));
        var listed = commands.attempt(Map.of(), "", command);
        return listed.exit() == 0 ? IpListing.objects(listed.stdout()) : List.of();
    }
}
