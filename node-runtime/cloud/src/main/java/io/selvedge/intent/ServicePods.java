// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfEndpoints;
import io.selvedge.intent.Declaration.OfService;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Memo;
import io.selvedge.model.ServiceSpec.Nearness;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Which pods belong to each service, as its EndpointSlices say. */
final class ServicePods {
    private final Map<String, List<OfEndpoints>> slices;
    private final UnaryOperator<String> zones;
    private final Memo<Sources, ServiceIntent> memo;

    /**
     * All that a service is made of; the zones of its pods' nodes count only where it prefers some.
     */
    record Sources(
            OfService service,
            List<IpAddress> addresses,
            List<OfEndpoints> slices,
            List<String> zones) {}

    /**
     * @param zones of nodes, by their names; empty for none
     */
    ServicePods(
            Collection<OfEndpoints> slices,
            UnaryOperator<String> zones,
            Memo<Sources, ServiceIntent> memo) {
        this.memo = memo;
        this.slices = slices.stream().collect(Collectors.groupingBy(OfEndpoints::service));
        this.zones = zones;
    }

    /**
     * A service with its pods.
     *
     * @param addresses those of its own that count
     */
    ServiceIntent intent(OfService service, List<IpAddress> addresses) {
        var own = slices.getOrDefault(service.spec().id(), List.of());
        var where =
                service.prefers() == Nearness.ALL
                        ? List.<String>of()
                        : own.stream()
                                .flatMap(slice -> slice.podsByNode().keySet().stream())
                                .map(zones)
                                .toList();
        return memo.get(
                service.spec().id(),
                new Sources(service, addresses, own, where),
                () -> intent(service, addresses, own));
    }

    private ServiceIntent intent(
            OfService service, List<IpAddress> addresses, List<OfEndpoints> own) {
        var ports = new TreeSet<Port>();
        for (var port : service.spec().ports()) {
            // Where most listen, so that few have to say it.
            int target =
                    own.stream()
                            .filter(slice -> slice.ports().containsKey(port.name()))
                            .max(
                                    Comparator.comparingInt(OfEndpoints::size)
                                            .thenComparing(slice ->
                                                    slice.ports().getOrDefault(port.name(), 0)))
                            .map(slice -> slice.ports().get(port.name()))
                            .orElse(port.targetPort());
            ports.add(new Port(port.name(), port.protocol(), port.port(), target, port.nodePort()));
        }
        var prefers =
                own.stream().anyMatch(ServicePods::hasHints) ? Nearness.ALL : service.prefers();
        var pods = new TreeMap<String, SortedSet<Pod>>();
        for (var slice : own) {
            var targets = targets(slice, ports);
            slice.podsByNode()
                    .forEach((node, all) ->
                            all.forEach(pod ->
                                    pods.computeIfAbsent(node, _ -> new TreeSet<>())
                                            .add(told(pod, node, targets, prefers))));
        }
        return new ServiceIntent(service.spec().reachedBy(addresses, ports), pods);
    }

    /** Who lacks a named port stands in a slice without it. */
    private static SortedMap<String, Integer> targets(OfEndpoints slice, Collection<Port> ports) {
        var others = new TreeMap<String, Integer>();
        for (var port : ports) {
            int target = slice.ports().getOrDefault(port.name(), 0);
            if (target != port.targetPort()) {
                others.put(port.name(), target);
            }
        }
        return others;
    }

    /** In a folder no controller gives the hints that a service asks for. */
    private Pod told(Pod pod, String node, SortedMap<String, Integer> targets, Nearness prefers) {
        if (targets.isEmpty() && prefers == Nearness.ALL) {
            return pod;
        }
        var traits = pod.traits().listening(targets);
        if (prefers != Nearness.ALL) {
            var zone = traits.zone().isEmpty() ? zones.apply(node) : traits.zone();
            traits =
                    traits.hinted(
                            prefers == Nearness.NODE && !node.isEmpty() ? List.of(node) : List.of(),
                            zone.isEmpty() ? List.of() : List.of(zone));
        }
        return new Pod(null, pod.name(), pod.address(), traits);
    }

    private static boolean hasHints(OfEndpoints slice) {
        return slice.podsByNode().values().stream()
                .flatMap(Set::stream)
                .map(Pod::traits)
                .anyMatch(traits -> !traits.forNodes().isEmpty() || !traits.forZones().isEmpty());
    }
}
