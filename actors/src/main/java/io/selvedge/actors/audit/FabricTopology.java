// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sites of the fabric and the tunnels between its nodes at one point in time. Both lists are
 * sorted by name.
 */
public record FabricTopology(Instant at, List<Site> sites, List<PlannedTunnelLink> links) {
  /** A site and its nodes. A node without a site is listed as a site of its own. */
  public record Site(String name, List<Node> nodes) {}

  public record Node(
      String name, List<String> roles, FabricStatus.@Nullable NodeHealthPeriod health) {}

  /** A tunnel between two nodes that at least one of the nodes has planned. */
  public record PlannedTunnelLink(
      String low,
      String high,
      TunnelHealth state,
      Instant since,
      @Nullable String cause,
      @Nullable Instant until) {}

  public static FabricTopology of(FabricStatus status) {
    var sites = new TreeMap<String, List<Node>>();
    for (var node : status.nodes()) {
      var site = node.site().isEmpty() ? node.name() : node.site();
      sites
          .computeIfAbsent(site, _ -> new ArrayList<>())
          .add(new Node(node.name(), node.roles(), node.health()));
    }
    return new FabricTopology(
        status.at(),
        sites.entrySet().stream()
            .map(site -> new Site(site.getKey(), List.copyOf(site.getValue())))
            .toList(),
        status.tunnels().stream()
            .map(each ->
                new PlannedTunnelLink(
                    each.low(),
                    each.high(),
                    each.state(),
                    each.since(),
                    each.cause(),
                    each.until()))
            .toList());
  }
}
