// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.HealthChange;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerUsage;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.plan.UnderlayPrefixesAndRoutes;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** An event from one of the node's components that {@link NodeAgentStateMachine} handles. */
public sealed interface NodeAgentInputEvent {
  /** The node has derived a new view from its records. */
  record ViewUpdated(TrustedFabricView view) implements NodeAgentInputEvent {}

  /** The set of services in the node's records has changed. */
  record ServicesUpdated(TrustedServices services) implements NodeAgentInputEvent {}

  /** The network policies or the pods in the node's records have been loaded or have changed. */
  record PoliciesUpdated(TrustedPolicies policies) implements NodeAgentInputEvent {}

  /**
   * The exported Services in the node's records have changed. At startup this event precedes the
   * first {@link ServicesUpdated}.
   */
  record ExportsUpdated(TrustedServiceExports exports) implements NodeAgentInputEvent {}

  /**
   * The health or latency of a peer has changed. The map contains the probe results of all peers.
   */
  record PeersProbed(Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> peers)
      implements NodeAgentInputEvent {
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
  record RelayedPathsVerified(Map<RecordSubjectId, Long> paths) implements NodeAgentInputEvent {
    public RelayedPathsVerified {
      paths = Map.copyOf(paths);
    }
  }

  /** A record that the node publishes about itself has new content. */
  record LocalRecordChanged(Payload payload) implements NodeAgentInputEvent {}

  /**
   * The Services that this connector exports to other clusters have changed.
   *
   * @param parts all exports; unchanged exports are shared with the previous snapshot
   */
  record LocalExportsChanged(TrustedServices parts) implements NodeAgentInputEvent {}

  /**
   * The set of remote connectors to which this connector has a working tunnel has changed. The set
   * contains their control addresses.
   */
  record RemoteConnectorsChanged(Set<IpAddress> reachable) implements NodeAgentInputEvent {
    public RemoteConnectorsChanged {
      reachable = Set.copyOf(reachable);
    }
  }

  /**
   * The prefixes or routes of the host's own (underlay) network have been read and may have
   * changed.
   */
  record HostNetworkChanged(UnderlayPrefixesAndRoutes underlay) implements NodeAgentInputEvent {}

  /** A {@link NodeAgentEffect.Reconcile} pass has succeeded, so the host matches the plan. */
  record PlanApplied(NodeNetworkPlan plan) implements NodeAgentInputEvent {}

  /**
   * A {@link NodeAgentEffect.Reconcile} pass has applied the fail-closed rules of the plan, but a
   * later stage failed, for example an IKE daemon. The other stages are working.
   */
  record PlanPartlyApplied(NodeNetworkPlan plan) implements NodeAgentInputEvent {}

  /** A {@link NodeAgentEffect.Reconcile} pass has failed before the plan was applied. */
  record ReconcileFailed() implements NodeAgentInputEvent {}

  /**
   * The host may no longer match the applied plan, for example because another program changed the
   * routes.
   */
  record DriftSuspected() implements NodeAgentInputEvent {}

  /** Routes of paths were deleted, which does not concern the plan's own resources. */
  record PathRoutesLost() implements NodeAgentInputEvent {}

  /** The delay of the last {@link NodeAgentEffect.ScheduleResync} has elapsed. */
  record ResyncDue() implements NodeAgentInputEvent {}

  /**
   * The path MTU to a peer has been measured, in bytes. An MTU of 0 means that the tunnel device's
   * full MTU works.
   */
  record PathMtuMeasured(IpAddress peer, int mtu) implements NodeAgentInputEvent {}

  /**
   * A probe that tests whether a connector forwards traffic has completed. Used in fabrics with
   * several connectors; the connector is identified by its fabric address.
   */
  record ConnectorForwardingProbed(IpAddress connector, boolean answered)
      implements NodeAgentInputEvent {}

  /**
   * Reports a change in which connector addresses have stopped answering probes. Applies to nodes
   * that reach the connectors through another CNI plugin (see {@link
   * io.selvedge.plan.CloudEdgeAccessPlan#connectorAddresses}).
   */
  record ConnectorUnresponsive(Set<IpAddress> addresses) implements NodeAgentInputEvent {
    public ConnectorUnresponsive {
      addresses = Set.copyOf(addresses);
    }
  }

  /** The choice of an endpoint has changed. The map contains all connectors, by name. */
  record ConnectorsChosen(Map<String, ConnectorChoice> choices) implements NodeAgentInputEvent {
    public ConnectorsChosen {
      choices = Map.copyOf(choices);
    }
  }

  /** The node wants tunnels to other peers. The first such event must precede the first view. */
  record PeerUsageChanged(PeerUsage usage) implements NodeAgentInputEvent {}

  /** The choice of uplink for the node's tunnels has changed. */
  record UplinkChanged(SelectedUplinks choice) implements NodeAgentInputEvent {}

  /** The path controller has polled the paths of a plan and executed the resulting actions. */
  record PathsObserved(
      NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, SortedMap<String, PeerPath> paths)
      implements NodeAgentInputEvent {}

  /**
   * Reports that this node now sends a peer's traffic through the relay instead of the direct
   * tunnel.
   */
  record FellBackToRelay(RecordSubjectId peer) implements NodeAgentInputEvent {}

  /**
   * Reports that a peer now sends its traffic for this node through the relay instead of the direct
   * tunnel.
   */
  record PeerFellBackToRelay(RecordSubjectId peer) implements NodeAgentInputEvent {}

  /** The authority that runs on this node has published records. */
  record AuthorityRecordsPublished(Collection<SignedRecord> records)
      implements NodeAgentInputEvent {
    public AuthorityRecordsPublished {
      records = List.copyOf(records);
    }
  }

  /**
   * Reports have been acknowledged, and the outbox has room for more.
   *
   * @param lossless whether no report was dropped since the previous event of this type
   */
  record ReportsDelivered(boolean lossless) implements NodeAgentInputEvent {}

  /**
   * The health of this node or of a tunnel has changed, and the change must be reported.
   *
   * @param peer the peer of the tunnel, or null for the health of this node
   */
  record HealthChanged(@Nullable RecordSubjectId peer, HealthChange change)
      implements NodeAgentInputEvent {}

  /** The interval {@link NodeAgentStateMachine#REPUBLISH_INTERVAL} has elapsed. */
  record RepublishDue() implements NodeAgentInputEvent {}

  /** A component of the node has started or restarted, and needs the current state. */
  record ComponentStarted() implements NodeAgentInputEvent {}
}
