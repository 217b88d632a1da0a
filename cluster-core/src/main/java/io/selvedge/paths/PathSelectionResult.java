// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.PlannedHostResource;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * The result of one {@code TunnelPathSelector} step. The caller applies the routes first and then
 * performs the actions.
 *
 * @param routes all path routes that should be installed, by key
 * @param abandoned the reason why each direct path was abandoned in this step, by peer name
 * @param ikeProbeTargets the endpoints to which IKE probes should be sent
 * @param unresponsive the fabric addresses of peers whose tunnels are unresponsive
 * @param probedPeers the fabric addresses of peers whose direct tunnels are probed continuously
 * @param unanswered the fabric addresses of peers that have stopped sending packets back since the
 *     last step
 * @param driftSuspected whether initiations fail repeatedly, so that the host's configuration
 *     should be rechecked
 * @param monitoredConnectors the fabric addresses of the connectors that are probed and compared
 *     with each other
 * @param localRecords the record payloads that this node should publish about itself, as far as
 *     they are known
 * @param settled whether no decision is waiting for a timer
 */
public record PathSelectionResult(
    SortedMap<String, PlannedHostResource<KernelIpResource>> routes,
    SortedMap<String, String> abandoned,
    List<IkeDaemonAction> actions,
    SortedSet<IkeEndpoint> ikeProbeTargets,
    SortedSet<IpAddress> unresponsive,
    SortedSet<IpAddress> probedPeers,
    SortedSet<IpAddress> unanswered,
    boolean driftSuspected,
    SortedSet<IpAddress> monitoredConnectors,
    NatTraversalActions natTraversal,
    List<Payload> localRecords,
    ConnectorEndpointActions endpoints,
    boolean settled) {
  public PathSelectionResult {
    ikeProbeTargets = ImmutableCopies.sortedSet(ikeProbeTargets);
    unresponsive = ImmutableCopies.sortedSet(unresponsive);
    probedPeers = ImmutableCopies.sortedSet(probedPeers);
    unanswered = ImmutableCopies.sortedSet(unanswered);
    actions = List.copyOf(actions);
    monitoredConnectors = ImmutableCopies.sortedSet(monitoredConnectors);
    localRecords = List.copyOf(localRecords);
  }
}
