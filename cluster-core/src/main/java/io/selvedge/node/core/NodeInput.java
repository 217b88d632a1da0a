// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.HealthChange;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Subject;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Plan;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.UplinkChoice;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.View;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** An event from one of the node's components that {@link NodeCore} handles. */
public sealed interface NodeInput {
  /** The node has derived a new view from its records. */
  record ViewUpdated(View view) implements NodeInput {}

  /** The set of services in the node's records has changed. */
  record ServicesUpdated(TrustedServices services) implements NodeInput {}

  /** The network policies or the pods in the node's records have been loaded or have changed. */
  record PoliciesUpdated(TrustedPolicies policies) implements NodeInput {}

  /**
   * The exported Services in the node's records have changed. At startup this event precedes the
   * first {@link ServicesUpdated}.
   */
  record ExportsUpdated(TrustedExports exports) implements NodeInput {}

  /**
   * The health or latency of a peer has changed. The map contains the probe results of all peers.
   */
  record PeersProbed(Map<Subject, PeerHealthFlapDamper.ProbeResult> peers) implements NodeInput {
    public PeersProbed {
      peers = PersistentSortedMap.copyOf(peers);
    }
  }

  /**
   * The set of verified relayed paths has changed. A relayed path is verified once the peer has
   * answered a probe since traffic moved to the relay.
   *
   * @param paths the {@link PeerPath#sinceMillis} of each verified path, by peer
   */
  record RelayedPathsVerified(Map<Subject, Long> paths) implements NodeInput {
    public RelayedPathsVerified {
      paths = Map.copyOf(paths);
    }
  }

  /** A record that the node publishes about itself has new content. */
  record LocalRecordChanged(Payload payload) implements NodeInput {}

  /**
   * The Services that this connector exports to other clusters have changed.
   *
   * @param parts all exports; unchanged exports are shared with the previous snapshot
   */
  record LocalExportsChanged(TrustedServices parts) implements NodeInput {}

  /**
   * The set of remote connectors to which this connector has a working tunnel has changed. The set
   * contains their control addresses.
   */
  record RemoteConnectorsChanged(Set<IpAddress> reachable) implements NodeInput {
    public RemoteConnectorsChanged {
      reachable = Set.copyOf(reachable);
    }
  }

  /**
   * The prefixes or routes of the host's own (underlay) network have been read and may have
   * changed.
   */
  record HostNetworkChanged(UnderlayPrefixesAndRoutes underlay) implements NodeInput {}

  /** A {@link NodeEffect.Reconcile} pass has succeeded, so the host matches the plan. */
  record PlanApplied(Plan plan) implements NodeInput {}

  /**
   * A {@link NodeEffect.Reconcile} pass has applied the fail-closed rules of the plan, but a later
   * stage failed, for example an IKE daemon. The other stages are working.
   */
  record PlanPartlyApplied(Plan plan) implements NodeInput {}

  /** A {@link NodeEffect.Reconcile} pass has failed before the plan was applied. */
  record ReconcileFailed() implements NodeInput {}

  /**
   * The host may no longer match the applied plan, for example because another program changed the
   * routes.
   */
  record DriftSuspected() implements NodeInput {}

  /** The delay of the last {@link NodeEffect.ScheduleResync} has elapsed. */
  record ResyncDue() implements NodeInput {}

  /**
   * The path MTU to a peer has been measured, in bytes. An MTU of 0 means that the tunnel device's
   * full MTU works.
   */
  record PathMtuMeasured(IpAddress peer, int mtu) implements NodeInput {}

  /**
   * A probe that tests whether a connector forwards traffic has completed. Used in fabrics with
   * several connectors; the connector is identified by its fabric address.
   */
  record ConnectorForwardingProbed(IpAddress connector, boolean answered) implements NodeInput {}

  /**
   * Reports a change in which connector addresses have stopped answering probes. Applies to nodes
   * that reach the connectors through another CNI plugin (see {@link
   * io.selvedge.plan.CloudAccessPlan#connectorAddresses}).
   */
  record ConnectorUnresponsive(Set<IpAddress> addresses) implements NodeInput {
    public ConnectorUnresponsive {
      addresses = Set.copyOf(addresses);
    }
  }

  /** The set of connectors that respond over TCP but not over UDP has changed. */
  record UdpBlocked(Set<Subject> connectors) implements NodeInput {
    public UdpBlocked {
      connectors = Set.copyOf(connectors);
    }
  }

  /**
   * Reports a change in which connectors have an unreachable IKE worker. On these connectors the
   * main IKE daemon responds, but the worker daemon assigned to this node does not.
   */
  record IkeWorkersUnreachable(Set<Subject> connectors) implements NodeInput {
    public IkeWorkersUnreachable {
      connectors = Set.copyOf(connectors);
    }
  }

  /** The choice of uplink for the node's tunnels has changed. */
  record UplinkChanged(UplinkChoice choice) implements NodeInput {}

  /** The path controller has polled the paths of a plan and executed the resulting actions. */
  record PathsObserved(Plan plan, IkeSaAndRouteSnapshot observed, SortedMap<String, PeerPath> paths)
      implements NodeInput {}

  /**
   * Reports that this node now sends a peer's traffic through the relay instead of the direct
   * tunnel.
   */
  record FellBackToRelay(Subject peer) implements NodeInput {}

  /**
   * Reports that a peer now sends its traffic for this node through the relay instead of the direct
   * tunnel.
   */
  record PeerFellBackToRelay(Subject peer) implements NodeInput {}

  /** The authority that runs on this node has published records. */
  record AuthorityRecordsPublished(Collection<SignedRecord> records) implements NodeInput {
    public AuthorityRecordsPublished {
      records = List.copyOf(records);
    }
  }

  /**
   * Reports have been acknowledged, and the outbox has room for more.
   *
   * @param lossless whether no report was dropped since the previous event of this type
   */
  record ReportsDelivered(boolean lossless) implements NodeInput {}

  /**
   * The health of this node or of a tunnel has changed, and the change must be reported.
   *
   * @param peer the peer of the tunnel, or null for the health of this node
   */
  record HealthChanged(@Nullable Subject peer, HealthChange change) implements NodeInput {}

  /** The interval {@link NodeCore#REPUBLISH_INTERVAL} has elapsed. */
  record RepublishDue() implements NodeInput {}

  /** A component of the node has started or restarted, and needs the current state. */
  record ComponentStarted() implements NodeInput {}
}
