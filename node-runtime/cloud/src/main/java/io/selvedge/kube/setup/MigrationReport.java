// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import io.selvedge.model.Intent;
import io.selvedge.model.Role;
import io.selvedge.model.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares the network that Selvedge would set up in a cluster with the network that FabEdge runs
 * there.
 *
 * @param notes the differences that affect all nodes
 * @param values the Helm chart values that are equivalent to FabEdge's flags
 * @param steps the remaining steps for the connections to other clusters and for global services
 */
public record MigrationReport(
    List<Edge> edges, List<String> notes, Map<String, Object> values, List<String> steps) {
  /**
   * The configuration that Selvedge would give one edge, and its differences from FabEdge's
   * configuration.
   *
   * @param servedBy the current manager of the edge, {@code fabedge} or {@code selvedge}
   * @param keepsPodCidrs false if the pod CIDRs would change, which is then the first difference
   */
  public record Edge(
      String name,
      String servedBy,
      List<String> podCidrs,
      List<String> peers,
      boolean keepsPodCidrs,
      List<String> differences) {}

  /**
   * Compares an edge's pod CIDRs, public addresses and peers in the intent with its FabEdge
   * configuration, which is null if FabEdge does not manage the edge.
   */
  static Edge compare(
      FabEdgeClusterSetMigration clusters,
      Intent.NodeIntent node,
      @Nullable FabEdgeTunnels fabEdge) {
    var intent = clusters.intent();
    var cluster = intent.fabric().cluster() + ".";
    var peers = new TreeSet<>(Set.of(cluster + FabEdgeTunnels.CONNECTOR));
    intent.communities().values().stream()
        .filter(community -> community.members().contains(cluster + node.name()))
        .flatMap(community -> community.members().stream())
        .filter(member ->
            member.startsWith(cluster) && isEdge(intent, member.substring(cluster.length())))
        .forEach(peers::add);
    peers.remove(cluster + node.name());
    var cidrs = Texts.of(node.podCidrs());
    var differences = new ArrayList<String>();
    boolean keepsPodCidrs =
        fabEdge == null || fabEdge.texts("subnets").equals(new TreeSet<>(cidrs));
    if (fabEdge != null) {
      if (!keepsPodCidrs) {
        differences.add(
            ("its pod CIDRs would change from %s to %s: annotate the"
                    + " Node with fabedge.io/subnets=%s")
                .formatted(
                    fabEdge.texts("subnets"),
                    cidrs.isEmpty() ? "a prefix from the pod pool" : cidrs,
                    String.join(",", fabEdge.texts("subnets"))));
      }
      for (var peer : fabEdge.peers()) {
        if (!peers.contains(peer)) {
          differences.add(
              "it would lose its tunnel to %s: %s"
                  .formatted(peer, clusters.explainLostTunnel(cluster + node.name(), peer)));
        }
      }
      peers.stream()
          .filter(peer -> !fabEdge.peers().contains(peer))
          .forEach(peer ->
              differences.add(
                  ("it would gain a tunnel to %s, which is not in its" + " FabEdge configuration")
                      .formatted(peer)));
      if (node.publicAddresses().isEmpty()
          && !fabEdge.texts("publicAddresses").equals(fabEdge.texts("nodeSubnets"))) {
        differences.add(
            ("peers would no longer connect to it at %s: annotate the"
                    + " Node with fabedge.io/node-public-addresses")
                .formatted(fabEdge.texts("publicAddresses")));
      }
    }
    return new Edge(
        node.name(),
        fabEdge == null ? "selvedge" : "fabedge",
        cidrs,
        List.copyOf(peers),
        keepsPodCidrs,
        differences);
  }

  static boolean isEdge(Intent intent, String name) {
    var node = intent.nodes().get(name);
    return node != null && node.roles().contains(Role.EDGE);
  }
}
