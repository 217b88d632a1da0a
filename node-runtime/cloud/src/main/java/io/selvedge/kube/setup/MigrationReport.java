// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What Selvedge would do in a cluster, beside what FabEdge does there.
 *
 * @param notes where the two differ for all nodes
 * @param values for the chart, to the same effect as FabEdge's flags
 */
public record MigrationReport(List<Edge> edges, List<String> notes, Map<String, Object> values) {
    /**
     * One edge, as Selvedge would have it.
     *
     * @param servedBy {@code fabedge} or {@code selvedge}
     */
    public record Edge(
            String name,
            String servedBy,
            List<String> podCidrs,
            List<String> peers,
            List<String> differences) {}

    /** Compares pod CIDRs, public addresses and peers. */
    static Edge compare(Intent intent, Intent.NodeIntent node, @Nullable FabEdgeTunnels former) {
        var cluster = intent.fabric().cluster() + ".";
        var peers = new TreeSet<>(Set.of(cluster + FabEdgeTunnels.CONNECTOR));
        intent.communities().values().stream()
                .filter(community -> community.members().contains(cluster + node.name()))
                .flatMap(community -> community.members().stream())
                .filter(member ->
                        member.startsWith(cluster)
                                && isEdge(intent, member.substring(cluster.length())))
                .forEach(peers::add);
        peers.remove(cluster + node.name());
        var cidrs = node.podCidrs().stream().map(Cidr::toString).toList();
        var differences = new ArrayList<String>();
        if (former != null) {
            if (!former.texts("subnets").equals(new TreeSet<>(cidrs))) {
                differences.add(
                        "its pods are in %s, and would be in %s: annotate it fabedge.io/subnets=%s"
                                .formatted(
                                        former.texts("subnets"),
                                        cidrs.isEmpty() ? "a prefix of the pool" : cidrs,
                                        String.join(",", former.texts("subnets"))));
            }
            for (var peer : former.peers()) {
                if (!peers.contains(peer)) {
                    differences.add(
                            "it loses %s: %s"
                                    .formatted(
                                            peer,
                                            peer.startsWith(cluster)
                                                    ? "no Community has both"
                                                    : "there are no tunnels to other clusters yet"));
                }
            }
            peers.stream()
                    .filter(peer -> !former.peers().contains(peer))
                    .forEach(peer ->
                            differences.add(
                                    "it gains %s, of which FabEdge has not told it"
                                            .formatted(peer)));
            if (node.publicAddresses().isEmpty()
                    && !former.texts("publicAddresses").equals(former.texts("nodeSubnets"))) {
                differences.add(
                        "it is not called at %s: annotate it fabedge.io/node-public-addresses"
                                .formatted(former.texts("publicAddresses")));
            }
        }
        return new Edge(
                node.name(),
                former == null ? "selvedge" : "fabedge",
                cidrs,
                List.copyOf(peers),
                differences);
    }

    static boolean isEdge(Intent intent, String name) {
        var node = intent.nodes().get(name);
        return node != null && node.roles().contains(Role.EDGE);
    }
}
