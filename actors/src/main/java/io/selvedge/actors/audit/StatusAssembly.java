// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.audit.FabricStatus.Community;
import io.selvedge.actors.audit.FabricStatus.End;
import io.selvedge.actors.audit.FabricStatus.Node;
import io.selvedge.actors.audit.FabricStatus.Service;
import io.selvedge.actors.audit.FabricStatus.Tunnel;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.Role;
import io.selvedge.model.ServiceParts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the fabric's status from the audit facts that are valid at one point in time. Facts may be added in any order.
 */
final class StatusAssembly {
    private static final String CONNECTOR = Role.CONNECTOR.toString();

    /**
     * A fact about an entity, with the time since which the fact has been valid.
     */
    record Stood(EntityId entity, Instant since, Fact fact) {}

    private final Map<String, Fact.Allotted> allotted = new HashMap<>();
    private final Map<String, Instant> granted = new HashMap<>();
    private final Map<String, String> problems = new HashMap<>();
    private final Map<String, Stood> wanted = new TreeMap<>();
    private final Map<String, List<End>> ends = new TreeMap<>();
    private final Set<List<String>> undated = new HashSet<>();
    private final List<Stood> communities = new ArrayList<>();
    private final SortedMap<String, Service> services = new TreeMap<>();
    private Fact.@Nullable OfFabric fabric;

    void add(Stood stood) {
        var id = stood.entity().id();
        switch (stood.fact()) {
            case Fact.OfFabric says -> fabric = says;
            case Fact.OfNode _ -> wanted.put(id, stood);
            case Fact.Allotted says -> {
                allotted.put(id, says);
                granted.put(id, stood.since());
            }
            case Fact.Problem(var says) -> problems.put(id, says);
            case Fact.TunnelEnd(var reporter, var health, var detail, var isUndated) -> {
                ends.computeIfAbsent(id, _ -> new ArrayList<>())
                        .add(new End(reporter, health, detail, stood.since()));
                if (isUndated) {
                    undated.add(List.of(id, reporter));
                }
            }
            case Fact.OfCommunity _ -> communities.add(stood);
            case Fact.OfService(var ips, var ports, var pods) ->
                    services.merge(
                            ServiceParts.serviceOf(id),
                            new Service(
                                    ServiceParts.serviceOf(id), stood.since(), ips, ports, pods),
                            StatusAssembly::whole);
        }
    }

    FabricStatus at(Instant moment) {
        return new FabricStatus(
                moment,
                fabric,
                wanted.values().stream()
                        .flatMap(this::node)
                        .sorted(Comparator.comparing(Node::name).thenComparing(Node::subject))
                        .toList(),
                ends.entrySet().stream()
                        .flatMap(tunnel -> tunnel(tunnel.getKey(), tunnel.getValue()))
                        .sorted(Comparator.comparing(Tunnel::low).thenComparing(Tunnel::high))
                        .toList(),
                communities.stream()
                        .flatMap(this::community)
                        .sorted(Comparator.comparing(Community::name))
                        .toList(),
                List.copyOf(services.values()));
    }

    private Stream<Node> node(Stood stood) {
        var id = stood.entity().id();
        var addresses = allotted.get(id);
        return stood.fact() instanceof Fact.OfNode node
                ? Stream.of(
                        new Node(
                                node.name(),
                                id,
                                granted.getOrDefault(id, stood.since()),
                                node.roles(),
                                node.site(),
                                node.zone(),
                                node.region(),
                                node.communities(),
                                addresses == null ? null : addresses.fabricAddress(),
                                addresses == null ? List.of() : addresses.podCidrs(),
                                problems.get(id)))
                : Stream.of();
    }

    /**
     * Builds a tunnel's status from the reports of its nodes. The tunnel is omitted unless both nodes are declared, because a removed node does not report the end of its tunnels, and a node may report a peer that never existed.
     */
    private Stream<Tunnel> tunnel(String id, List<End> said) {
        var ends = List.of(id.split("\\|", 2));
        var seen = said.stream().filter(end -> wanted.containsKey(end.reporter())).toList();
        if (seen.isEmpty() || !wanted.keySet().containsAll(ends)) {
            return Stream.of();
        }
        var names = ends.stream().map(this::name).sorted().toList();
        return Stream.of(
                new Tunnel(
                        names.getFirst(),
                        names.getLast(),
                        seen.stream().map(End::state).min(Comparator.naturalOrder()).orElseThrow(),
                        since(id, seen),
                        isBackbone(ends.getFirst(), ends.getLast()),
                        seen.stream()
                                .map(end ->
                                        new End(
                                                name(end.reporter()),
                                                end.state(),
                                                end.detail(),
                                                end.since()))
                                .sorted(Comparator.comparing(End::reporter))
                                .toList()));
    }

    /**
     * Returns the time of the tunnel's last state change. A node that only found the tunnel in the state that its peer had already reported does not mark a change.
     */
    private Instant since(String id, List<End> said) {
        var byTime = said.stream().sorted(Comparator.comparing(End::since)).toList();
        var last = byTime.getLast();
        boolean confirms =
                undated.contains(List.of(id, last.reporter()))
                        && last.state() == byTime.getFirst().state();
        return (confirms ? byTime.getFirst() : last).since();
    }

    private static boolean mayName(Fact.OfNode node, String peer) {
        return node.backbone() == null || node.backbone().contains(peer);
    }

    /**
     * Returns whether a tunnel is used only for control traffic: one node lists the other as a backbone peer, neither node is a connector, and they share no Community.
     */
    private boolean isBackbone(String one, String other) {
        var a = node(one);
        var b = node(other);
        return a != null
                && b != null
                && (mayName(a, other) || mayName(b, one))
                && !a.roles().contains(CONNECTOR)
                && !b.roles().contains(CONNECTOR)
                && Collections.disjoint(a.communities(), b.communities());
    }

    private Stream<Community> community(Stood stood) {
        return stood.fact() instanceof Fact.OfCommunity(var members)
                ? Stream.of(
                        new Community(
                                stood.entity().id(),
                                stood.since(),
                                members.stream().map(this::name).sorted().toList()))
                : Stream.of();
    }

    /**
     * Returns the name of the node with the given subject, or the subject itself if no such node is declared at this time.
     */
    private String name(String subject) {
        var node = node(subject);
        return node == null ? subject : node.name();
    }

    private Fact.@Nullable OfNode node(String subject) {
        return wanted.get(subject) instanceof Stood(_, _, Fact.OfNode node) ? node : null;
    }

    private static Service whole(Service part, Service other) {
        var newer = part.since().isAfter(other.since()) ? part : other;
        return new Service(
                part.name(),
                newer.since(),
                newer.clusterIps(),
                newer.ports(),
                part.pods() + other.pods());
    }
}
