// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a connector forward to an edge's second connector while it cannot reach the first. The edge
 * may not notice the fault, because it is idle or because only the link between the connectors is
 * down.
 */
public final class ConnectorFailoverRouteRewriter {
  private ConnectorFailoverRouteRewriter() {}

  /**
   * Returns the plan with each edge's routes through the first of its connectors that is reachable.
   */
  public static NodeNetworkPlan of(
      NodeNetworkPlan plan, TrustedFabricView view, Set<RecordSubjectId> reachable) {
    var connectors = plan.assignment().preferred();
    long reached = connectors.stream().filter(reachable::contains).count();
    if (!plan.isForwarding() || reached == 0 || reached == connectors.size() - 1) {
      return plan;
    }
    var ip = PersistentSortedMap.copyOf(plan.ip());
    var reason = new PlanEntryExplanation("the node's first connector is unreachable", List.of());
    for (var peers : List.of(plan.peers(), plan.assignment().unassigned())) {
      for (var peer : peers.values()) {
        var listed = view.connectorsOf(peer.peer());
        var first = through(listed.stream(), plan, view);
        var hop = through(listed.stream().filter(reachable::contains), plan, view);
        if (first == null || hop == null || hop.equals(first)) {
          continue;
        }
        for (var path : peer.routes()) {
          var planned = path.forwarded(HostNetworkSettings.FORWARDING_TABLE, first).key();
          if (ip.containsKey(planned)) {
            var route = path.forwarded(HostNetworkSettings.FORWARDING_TABLE, hop);
            ip = ip.with(planned, null).with(route.key(), new PlannedHostResource<>(route, reason));
          }
        }
      }
    }
    return plan.with(ip, plan.filter(), plan.cloud());
  }

  /** Returns the outer addresses for the first of the nodes that is a connector. */
  private static KernelIpResource.@Nullable Encapsulation through(
      Stream<RecordSubjectId> nodes, NodeNetworkPlan plan, TrustedFabricView view) {
    return nodes
        .filter(plan.assignment().preferred()::contains)
        .flatMap(node -> Stream.ofNullable(view.grant(node)))
        .findFirst()
        .map(grant ->
            new KernelIpResource.Encapsulation(
                Objects.requireNonNull(plan.ownAddress()), grant.payload().fabricAddress()))
        .orElse(null);
  }
}
