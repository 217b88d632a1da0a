// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.service.PeerHealthFlapDamper;
import io.selvedge.replication.policy.TrustedPolicies;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An action that {@link NodeAgentStateMachine} asks one of the node's components to execute.
 * Components must tolerate receiving the same action more than once.
 */
public sealed interface NodeAgentEffect {
  /**
   * Runs one reconcile pass that applies the plan to the host. The pass ends with {@link
   * NodeAgentInputEvent.PlanApplied}, {@link NodeAgentInputEvent.PlanPartlyApplied} or {@link
   * NodeAgentInputEvent.ReconcileFailed}, and no other pass starts before then.
   */
  record Reconcile(NodeNetworkPlan plan, ReconcileKind kind) implements NodeAgentEffect {}

  /** The purpose of a reconcile pass. */
  enum ReconcileKind {
    /** Applies a plan that has not been fully applied to the host yet. */
    CHANGE,
    /**
     * Rechecks a plan that is already applied. Any difference on the host was made by another
     * program.
     */
    DRIFT,
    /**
     * Adopts a new plan that needs the same host resources as the applied plan and differs only in
     * details, such as the explanation of each resource. The host is not inspected or changed.
     */
    REASONS_ONLY
  }

  /**
   * Schedules {@link NodeAgentInputEvent.ResyncDue} after the delay, replacing any previously
   * scheduled resync.
   */
  record ScheduleResync(Duration delay) implements NodeAgentEffect {}

  /** Gives the path controller the plan that has just been applied to the host. */
  record UpdatePaths(NodeNetworkPlan plan) implements NodeAgentEffect {}

  /**
   * Reports to the operator that no plan could be computed from the current view, so the previous
   * plan remains in effect.
   *
   * @param error the cause, or null to clear the fault because planning works again
   */
  record SetPlanningFault(@Nullable RuntimeException error) implements NodeAgentEffect {}

  /**
   * Gives the service controller all inputs for the service load-balancing rules.
   *
   * @param plan the plan that is already applied to the host, so that the packet filter is in place
   *     before the service rules
   */
  record UpdateServices(
      TrustedServices services,
      TrustedFabricView view,
      NodeNetworkPlan plan,
      Map<RecordSubjectId, PeerHealthFlapDamper.ProbeResult> peers,
      TrustedServiceExports exports)
      implements NodeAgentEffect {}

  /**
   * Gives the policy controller its inputs. It is first emitted when the stored policies have been
   * loaded and a plan exists, and again when any of the inputs changes.
   *
   * @param plan the plan that is applied to the host, or the first plan with a pod network
   */
  record UpdatePolicies(
      TrustedPolicies policies,
      TrustedFabricView view,
      NodeNetworkPlan plan,
      TrustedServices services)
      implements NodeAgentEffect {}

  /** Publishes a record about the local node through gossip. */
  record PublishLocalRecord(Payload payload) implements NodeAgentEffect {}

  /** Gives gossip all Services that this connector exports. */
  record PublishExports(TrustedServices parts) implements NodeAgentEffect {}

  /** Gives gossip the control addresses of the remote connectors that are reachable. */
  record SetRemoteConnectors(Set<IpAddress> reachable) implements NodeAgentEffect {}

  /**
   * Warns the operator about address overlaps. The map contains each prefix of the host's network
   * that overlaps the fabric, with the fabric prefix that it overlaps.
   */
  record WarnAddressOverlaps(SortedMap<Cidr, Cidr> prefixes) implements NodeAgentEffect {
    public WarnAddressOverlaps {
      prefixes = new TreeMap<>(prefixes);
    }
  }

  /**
   * Asks the path controller to recheck its routes, because another program may have changed them.
   */
  record RecheckPaths() implements NodeAgentEffect {}

  /**
   * Asks the path controller to recheck the direct path to a peer, because the path may be down.
   */
  record RecheckPath(RecordSubjectId peer) implements NodeAgentEffect {}

  /**
   * Notifies a peer through gossip that this node has fallen back from the direct path to the
   * relay.
   */
  record AnnounceRelayFallback(RecordSubjectId peer) implements NodeAgentEffect {}

  /** Sets the path MTU for a peer, in bytes. An MTU of 0 removes the limit. */
  record SetPathMtu(IpAddress peer, int mtu) implements NodeAgentEffect {}

  /**
   * Forwards the result in a {@link NodeAgentInputEvent.ConnectorForwardingProbed} event to the
   * path controller.
   */
  record DeliverForwardingProbeResult(IpAddress connector, boolean answered)
      implements NodeAgentEffect {}

  /**
   * Notifies the gossip and reporting components that the host has its fabric address, so that they
   * can bind their sockets to it.
   */
  record BindFabricAddress(IpAddress address) implements NodeAgentEffect {}

  /** Gives gossip and reporting the set of peers that are currently reachable. */
  record SetReachablePeers(SortedSet<RecordSubjectId> peers) implements NodeAgentEffect {
    public SetReachablePeers {
      peers = new TreeSet<>(peers);
    }
  }

  /**
   * Gives a connector's gossip component the source address and port from which each peer connects,
   * so that they can be published.
   */
  record SetObservedEndpoints(SortedMap<RecordSubjectId, ObservedEndpoint> peers)
      implements NodeAgentEffect {
    public SetObservedEndpoints {
      peers = new TreeMap<>(peers);
    }
  }

  /** Distributes through gossip the records that the authority on this node has published. */
  record PublishAuthorityRecords(Collection<SignedRecord> records) implements NodeAgentEffect {
    public PublishAuthorityRecords {
      records = List.copyOf(records);
    }
  }

  /**
   * Gives the reporting component the node's current trusted state, which determines the nodes that
   * may receive reports.
   */
  record UpdateReportingView(TrustedFabricView view) implements NodeAgentEffect {}

  /** Adds reports for the authority to the outbox. */
  record EnqueueReports(List<Report> reports) implements NodeAgentEffect {
    public EnqueueReports {
      reports = List.copyOf(reports);
    }
  }

  /**
   * Gives the Akka cluster manager the current view, which determines the nodes that may be
   * members. Emitted only after the host has its fabric address.
   */
  record JoinAkkaCluster(TrustedFabricView view) implements NodeAgentEffect {}
}
