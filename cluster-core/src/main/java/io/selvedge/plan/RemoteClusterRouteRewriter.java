// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;

/**
 * Makes a cloud agent send to other clusters through the connectors with which it has a tunnel. The
 * host of a connector whose processes have exited still answers the agent's probes, and the
 * connector's last record still lists the clusters that it reached.
 */
public final class RemoteClusterRouteRewriter {
  private RemoteClusterRouteRewriter() {}

  /**
   * Returns the plan with the reachable connectors first for each remote prefix. The other
   * connectors remain in the plan, because the agent's pods do not need the tunnel itself.
   */
  public static NodeNetworkPlan of(
      NodeNetworkPlan plan, TrustedFabricView view, Set<RecordSubjectId> reachable) {
    var cloud = plan.cloud();
    var settings = view.fabricSettings();
    if (settings == null || cloud.connectorsByRemotePrefix().isEmpty()) {
      return plan;
    }
    var preferred = new HashSet<IpAddress>();
    for (var peer : reachable) {
      var grant = view.nodeGrant(peer);
      if (grant != null) {
        preferred.addAll(settings.cloud().probeAddresses(grant));
      }
    }
    var order = Comparator.comparing((IpAddress address) -> !preferred.contains(address));
    var connectors = new TreeMap<>(cloud.connectorsByRemotePrefix());
    connectors.replaceAll((_, addresses) -> addresses.stream().sorted(order).toList());
    return plan.with(
        plan.ip(),
        plan.filter(),
        new CloudEdgeAccessPlan(
            cloud.gateways(),
            cloud.connectorAddresses(),
            cloud.connectorsByPrefix(),
            connectors,
            cloud.hosts()));
  }
}
