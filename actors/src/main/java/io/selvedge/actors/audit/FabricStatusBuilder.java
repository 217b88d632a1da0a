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
import io.selvedge.model.ServiceRecordSplitter;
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
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the fabric's status from the pieces of entity state ({@link AuditFact}) that the audit log
 * has for one point in time. The pieces may be added in any order.
 */
final class FabricStatusBuilder {
    private static final String CONNECTOR = Role.CONNECTOR.toString();

    /**
     * A piece of an entity's state from the audit log, with the time since which it has been valid.
     *
     * @param until the time at which the value was replaced, or null; needed only for health
     */
    record DatedFact(EntityId entity, Instant since, AuditFact fact, @Nullable Instant until) {
        DatedFact(EntityId entity, Instant since, AuditFact fact) {
            this(entity, since, fact, null);
        }
    }

    private final Map<String, AuditFact.NodeAllocation> allocations = new HashMap<>();
    private final Map<String, Instant> allocatedSince = new HashMap<>();
    private final Map<String, String> problems = new HashMap<>();
    private final Map<String, DatedFact> declaredNodes = new HashMap<>();
    private final Map<String, List<End>> ends = new HashMap<>();
    private final Set<List<String>> undated = new HashSet<>();
    private final List<DatedFact> communities = new ArrayList<>();
    private final SortedMap<String, Service> services = new TreeMap<>();
    private final ReportedHealth health = new ReportedHealth();
    private AuditFact.@Nullable OfFabric fabric;

    void add(DatedFact dated) {
        var id = dated.entity().id();
        switch (dated.fact()) {
            case AuditFact.OfFabric value -> fabric = value;
            case AuditFact.OfNode _ -> declaredNodes.put(id, dated);
            case AuditFact.NodeAllocation value -> {
                allocations.put(id, value);
                allocatedSince.put(id, dated.since());
            }
            case AuditFact.Problem value when value.health() != null -> health.add(dated, value);
            case AuditFact.Problem value -> problems.put(id, value.message());
            case AuditFact.TunnelEnd(var reporter, var state, var detail, var isUndated) -> {
                ends.computeIfAbsent(id, _ -> new ArrayList<>())
                        .add(new End(reporter, state, detail, dated.since(), null, null));
                if (isUndated) {
                    undated.add(List.of(id, reporter));
                }
            }
            case AuditFact.OfCommunity _ -> communities.add(dated);
            case AuditFact.OfService(var ips, var ports, var pods) ->
                    services.merge(
                            ServiceRecordSplitter.serviceOf(id),
                            new Service(
                                    ServiceRecordSplitter.serviceOf(id),
                                    dated.since(),
                                    ips,
                                    ports,
                                    pods),
                            FabricStatusBuilder::mergeParts);
        }
    }

    /**
     * Returns the status.
     *
     * @param allNames returns the names of all past nodes by id; called only if a name is missing
     */
    FabricStatus at(Instant moment, Supplier<Map<String, String>> allNames) {
        ends.forEach((id, reports) -> reports.replaceAll(end -> health.applyTo(id, end)));
        ends.forEach(this::recordReachability);
        boolean complete =
                communities.stream()
                        .allMatch(each ->
                                each.fact() instanceof AuditFact.OfCommunity(var members)
                                        && declaredNodes.keySet().containsAll(members));
        var removedNames = complete ? Map.<String, String>of() : allNames.get();
        return new FabricStatus(
                moment,
                fabric,
                declaredNodes.values().stream()
                        .flatMap(this::node)
                        .sorted(Comparator.comparing(Node::name).thenComparing(Node::subject))
                        .toList(),
                ends.entrySet().stream()
                        .flatMap(tunnel -> tunnel(tunnel.getKey(), tunnel.getValue()))
                        .sorted(Comparator.comparing(Tunnel::low).thenComparing(Tunnel::high))
                        .toList(),
                communities.stream()
                        .flatMap(each -> community(each, removedNames))
                        .sorted(Comparator.comparing(Community::name))
                        .toList(),
                List.copyOf(services.values()));
    }

    /**
     * Records what each node of a tunnel to a connector shows about the reachability of the other.
     */
    private void recordReachability(String id, List<End> reports) {
        var ids = List.of(id.split("\\|", 2));
        var nodes = ids.stream().flatMap(each -> Stream.ofNullable(node(each))).toList();
        if (nodes.size() == 2
                && nodes.stream().anyMatch(node -> node.roles().contains(CONNECTOR))) {
            ids.forEach(node -> health.addConnectorTunnel(node, reports));
        }
    }

    private Stream<Node> node(DatedFact dated) {
        var id = dated.entity().id();
        var addresses = allocations.get(id);
        return dated.fact() instanceof AuditFact.OfNode node
                ? Stream.of(
                        new Node(
                                node.name(),
                                id,
                                allocatedSince.getOrDefault(id, dated.since()),
                                node.roles(),
                                node.site(),
                                node.zone(),
                                node.region(),
                                node.communities(),
                                addresses == null ? null : addresses.fabricAddress(),
                                addresses == null ? List.of() : addresses.podCidrs(),
                                problems.get(id),
                                health.ofNode(id)))
                : Stream.of();
    }

    /**
     * Builds a tunnel's status from the reports of its two nodes. The tunnel is omitted unless both
     * nodes are currently declared. This filters out the tunnels of removed nodes, which never
     * report that their tunnels are gone, and tunnels to reported peers that never existed.
     */
    private Stream<Tunnel> tunnel(String id, List<End> reports) {
        var ends = List.of(id.split("\\|", 2));
        var seen =
                reports.stream().filter(end -> declaredNodes.containsKey(end.reporter())).toList();
        if (seen.isEmpty() || !declaredNodes.keySet().containsAll(ends)) {
            return Stream.of();
        }
        var names = ends.stream().map(this::name).sorted().toList();
        var failures = seen.stream().filter(end -> end.cause() != null).toList();
        // An unhealthy node knows the cause, whereas its peer sees only that no reply arrives.
        var best =
                failures.stream()
                        .min(
                                Comparator.comparing((End end) -> !health.hasFault(end.reporter()))
                                        .thenComparing(End::state)
                                        .thenComparing(End::since)
                                        .thenComparing(End::reporter))
                        .orElse(null);
        return Stream.of(
                new Tunnel(
                        names.getFirst(),
                        names.getLast(),
                        seen.stream().map(End::state).min(Comparator.naturalOrder()).orElseThrow(),
                        failures.stream()
                                .map(End::since)
                                .min(Comparator.naturalOrder())
                                .orElseGet(() -> since(id, seen)),
                        isBackbone(ends.getFirst(), ends.getLast()),
                        seen.stream()
                                .map(end ->
                                        new End(
                                                name(end.reporter()),
                                                end.state(),
                                                end.detail(),
                                                end.since(),
                                                end.cause(),
                                                end.until()))
                                .sorted(Comparator.comparing(End::reporter))
                                .toList(),
                        best == null ? null : name(best.reporter()) + ": " + best.cause(),
                        best == null ? null : best.until()));
    }

    /**
     * Returns the time of the tunnel's last state change, normally the time of the latest report.
     * If the latest report merely confirms the state that the peer had already reported, returns
     * the time of the peer's report instead.
     */
    private Instant since(String id, List<End> reports) {
        var byTime = reports.stream().sorted(Comparator.comparing(End::since)).toList();
        var last = byTime.getLast();
        boolean confirms =
                undated.contains(List.of(id, last.reporter()))
                        && last.state() == byTime.getFirst().state();
        return (confirms ? byTime.getFirst() : last).since();
    }

    private static boolean mayListPeer(AuditFact.OfNode node, String peer) {
        return node.backbone() == null || node.backbone().contains(peer);
    }

    /**
     * Returns whether a tunnel is a backbone tunnel, which is used only for control traffic. That
     * is the case if one node lists the other as a backbone peer, neither node is a connector, and
     * the nodes share no Community.
     */
    private boolean isBackbone(String one, String other) {
        var a = node(one);
        var b = node(other);
        return a != null
                && b != null
                && (mayListPeer(a, other) || mayListPeer(b, one))
                && !a.roles().contains(CONNECTOR)
                && !b.roles().contains(CONNECTOR)
                && Collections.disjoint(a.communities(), b.communities());
    }

    private Stream<Community> community(DatedFact dated, Map<String, String> removedNames) {
        return dated.fact() instanceof AuditFact.OfCommunity(var members)
                ? Stream.of(
                        new Community(
                                dated.entity().id(),
                                dated.since(),
                                members.stream()
                                        .map(id -> removedNames.getOrDefault(id, name(id)))
                                        .sorted()
                                        .toList()))
                : Stream.of();
    }

    /**
     * Returns the name of the node with the given id ({@code cluster/uid}), or the id itself if no
     * such node is declared at the queried time.
     */
    private String name(String subject) {
        var node = node(subject);
        return node == null ? subject : node.name();
    }

    private AuditFact.@Nullable OfNode node(String subject) {
        return declaredNodes.get(subject) instanceof DatedFact(_, _, AuditFact.OfNode node, _)
                ? node
                : null;
    }

    private static Service mergeParts(Service part, Service other) {
        var newer = part.since().isAfter(other.since()) ? part : other;
        return new Service(
                part.name(),
                newer.since(),
                newer.clusterIps(),
                Stream.concat(part.ports().stream(), other.ports().stream()).distinct().toList(),
                part.pods() + other.pods());
    }
}
