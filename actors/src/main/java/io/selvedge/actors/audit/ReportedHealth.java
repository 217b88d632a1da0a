// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.model.HealthChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Combines the health that nodes had reported at one point in time. Not thread-safe. */
final class ReportedHealth {
    private final Map<String, FabricStatus.Health> nodes = new HashMap<>();
    private final Set<String> notReporting = new HashSet<>();

    /** The health of each tunnel, by the ids of the tunnel and of the reporting node. */
    private final Map<List<String>, FabricStatus.Health> tunnels = new HashMap<>();

    private final Map<String, Integer> connectorTunnels = new HashMap<>();

    /** For each node, the failures that a peer has reported but the node itself has not. */
    private final Map<String, List<FabricStatus.End>> unnoticedFailures = new HashMap<>();

    void add(FabricStatusBuilder.DatedFact dated, AuditFact.Problem fact) {
        var id = dated.entity().id();
        var health =
                new FabricStatus.Health(
                        String.valueOf(fact.health()),
                        fact.health() == HealthChange.Level.HEALTHY ? null : fact.message(),
                        dated.since(),
                        dated.until());
        if (fact.reporter() != null) {
            tunnels.put(List.of(id, fact.reporter()), health);
        } else if (fact.equals(AuditFact.Problem.NOT_REPORTED)) {
            notReporting.add(id);
        } else {
            nodes.put(id, health);
        }
    }

    /**
     * Returns the state of one end of a tunnel, combined with the health that its node reported.
     */
    FabricStatus.End applyTo(String tunnel, FabricStatus.End path) {
        var health = tunnels.get(List.of(tunnel, path.reporter()));
        if (health == null || notReporting.contains(path.reporter())) {
            return path;
        }
        if (health.cause() == null) {
            var since = Collections.max(List.of(path.since(), health.since()));
            return new FabricStatus.End(
                    path.reporter(), path.state(), path.detail(), since, null, null);
        }
        var state = TunnelHealth.valueOf(health.state().toUpperCase(Locale.ROOT));
        return new FabricStatus.End(
                path.reporter(),
                Collections.min(List.of(path.state(), state)),
                path.detail(),
                health.since(),
                health.cause(),
                health.until());
    }

    /** Records the ends of a tunnel that a node has to a connector, or as a connector. */
    void addConnectorTunnel(String node, List<FabricStatus.End> ends) {
        connectorTunnels.merge(node, 1, Integer::sum);
        var failed =
                ends.stream()
                        .filter(end -> end.state().compareTo(TunnelHealth.DOWN) <= 0)
                        .filter(end -> end.cause() != null || end.state() == TunnelHealth.LOST)
                        .toList();
        if (failed.size() == 1 && !failed.getFirst().reporter().equals(node)) {
            unnoticedFailures.computeIfAbsent(node, _ -> new ArrayList<>()).addAll(failed);
        }
    }

    boolean hasFault(String node) {
        var health = nodes.get(node);
        return health != null && health.cause() != null;
    }

    /**
     * Returns the health of a node, or null if it is not recorded. A node that is switched off
     * cannot report, so its health is unknown if its peers report most of its connector tunnels as
     * failed and the node itself does not.
     */
    FabricStatus.@Nullable Health ofNode(String node) {
        var failures = unnoticedFailures.getOrDefault(node, List.of());
        if (hasFault(node) || 2 * failures.size() <= connectorTunnels.getOrDefault(node, 0)) {
            return nodes.get(node);
        }
        var first = Collections.min(failures, Comparator.comparing(FabricStatus.End::since));
        return new FabricStatus.Health(
                HealthChange.Level.UNKNOWN.toString(),
                FabricStatus.Health.UNREACHABLE,
                first.since(),
                first.until());
    }
}
