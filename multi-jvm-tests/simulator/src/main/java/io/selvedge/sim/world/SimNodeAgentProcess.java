// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeAgentEffect;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.core.NodeAgentStateMachine;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.net.UdpEndpoint;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node agent process, which runs the production {@link NodeAgentStateMachine} without
 * an actor system. Each message between the agent's components becomes a separate simulation event,
 * which emulates an actor mailbox. A simulated crash discards the instance.
 */
public final class SimNodeAgentProcess {
  private static final Duration RESYNC_INTERVAL = Duration.ofSeconds(30);
  private static final Backoff BACKOFF =
      Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(30));

  /**
   * The interval at which the authority rereads the desired state without a change notification.
   */
  private static final long AUTHORITY_RESYNC_MILLIS = 60_000;

  private final SimNode node;
  private final NodeAgentStateMachine core;
  private final SimReplicationLoop replica;
  private final SimHostReconcileLoop host;
  private final SimServiceControllerLoop services;
  private final SimPolicyControllerLoop policies;
  private long resyncGeneration;
  private boolean hasAuthority;

  SimNodeAgentProcess(SimNode node, List<SignedRecord> enrollment) {
    this.node = node;
    this.core =
        new NodeAgentStateMachine(node.world().code().planner(node), RESYNC_INTERVAL, BACKOFF);
    this.replica = new SimReplicationLoop(node, enrollment, this::handle);
    this.host = new SimHostReconcileLoop(node, this::handle);
    this.services = new SimServiceControllerLoop(node, this::handle);
    this.policies = new SimPolicyControllerLoop(node, this::handle);
  }

  void start() {
    handle(node.usedPeers().initialUsage());
    handle(node.discovery().initialChoices());
    host.tick();
    host.probeOnDemandPeers();
    replica.open();
    republish();
  }

  /** Returns the record replica, or null while it is restarting after a disk failure. */
  @Nullable RecordReplicationStateMachine replica() {
    return replica.replica();
  }

  /**
   * Returns the local address from which gossip datagrams are sent, or null if no socket is bound.
   */
  @Nullable IpAddress boundAddress() {
    return replica.boundAddress();
  }

  /**
   * Returns the desired host configuration (plan) that the node computed most recently, or null if
   * there is none yet. The plan may not have been applied yet.
   */
  public @Nullable NodeNetworkPlan latestPlan() {
    return core.desiredPlan();
  }

  /**
   * Returns the plan that was last applied to the host, or null if no plan has been applied yet.
   */
  public @Nullable NodeNetworkPlan appliedPlan() {
    return core.appliedPlan();
  }

  /**
   * Returns the number of operations applied to the host so far, including Service and policy
   * rules.
   */
  public long operations() {
    return host.operations() + services.operations() + policies.operations();
  }

  /** Blocks reconciliation for the given number of milliseconds, as if the drivers hung. */
  void hang(long millis) {
    host.hang(millis);
  }

  void receive(int from, IpAddress source, Bytes datagram) {
    replica.receive(from, source, datagram);
  }

  void onLanAnnouncement(Bytes announcement) {
    replica.onLanAnnouncement(announcement);
  }

  /** Returns the data from which the node answers DNS queries, or null if it has no Services. */
  public @Nullable ServiceDnsSnapshot dnsSnapshot() {
    return services.dnsSnapshot();
  }

  void podsChanged() {
    services.podsChanged();
  }

  void sandboxesChanged() {
    policies.sandboxesChanged();
  }

  void onPeerPacket(IpAddress address) {
    host.onPeerPacket(address);
  }

  void onIkeProbeReply(IkeEndpoint probe) {
    host.onIkeProbeReply(probe);
  }

  void receive(UdpEndpoint from, SimNatTraversal.Binding binding) {
    host.onStunBinding(from, binding);
  }

  /**
   * Delivers records from the authority, which must run on this node, to the {@link
   * NodeAgentStateMachine} for replication.
   */
  void publish(List<SignedRecord> records) {
    handle(new NodeAgentInputEvent.AuthorityRecordsPublished(records));
  }

  private void republish() {
    handle(new NodeAgentInputEvent.RepublishDue());
    node.later(NodeAgentStateMachine.REPUBLISH_INTERVAL.toMillis(), this::republish);
  }

  private void handle(NodeAgentInputEvent input) {
    var before = core.desiredPlan();
    var effects = core.on(input);
    var plan = core.desiredPlan();
    if (plan != null && !plan.equals(before)) {
      node.world().observer().onPlanned(node, plan);
    }
    effects.forEach(this::perform);
  }

  private void perform(NodeAgentEffect effect) {
    switch (effect) {
      case NodeAgentEffect.Reconcile pass -> node.later(1, () -> host.reconcile(pass));
      case NodeAgentEffect.ScheduleResync(var delay) -> scheduleResync(delay);
      case NodeAgentEffect.UpdatePaths(var plan) -> node.later(0, () -> host.updatePaths(plan));
      case NodeAgentEffect.SetPlanningFault(var failure) -> {
        if (failure != null) {
          throw failure;
        }
      }
      case NodeAgentEffect.SetPathMtu _,
          NodeAgentEffect.DeliverForwardingProbeResult _,
          NodeAgentEffect.WarnAddressOverlaps _ -> {}
      case NodeAgentEffect.RecheckPaths _ -> node.later(0, host::recheckPaths);
      case NodeAgentEffect.RecheckPath(var peer) -> node.later(0, () -> host.recheckPath(peer));
      case NodeAgentEffect.AnnounceRelayFallback(var peer) ->
          input(new ReplicationInputEvent.FellBackToRelay(peer));
      case NodeAgentEffect.BindFabricAddress(var address) ->
          node.later(0, () -> replica.bind(address));
      case NodeAgentEffect.SetReachablePeers(var peers) ->
          input(new ReplicationInputEvent.ReachablePeersChanged(peers));
      case NodeAgentEffect.SetObservedEndpoints(var peers) ->
          input(new ReplicationInputEvent.EndpointsObserved(peers));
      case NodeAgentEffect.PublishAuthorityRecords(var records) ->
          input(new ReplicationInputEvent.RecordsPublished(records));
      case NodeAgentEffect.UpdatePolicies update -> policies.onUpdate(update);
      case NodeAgentEffect.UpdateServices update -> services.onUpdate(update);
      case NodeAgentEffect.PublishLocalRecord(var payload) ->
          input(new ReplicationInputEvent.LocalRecordChanged(payload));
      case NodeAgentEffect.PublishExports(var parts) ->
          input(new ReplicationInputEvent.ExportsChanged(parts));
      case NodeAgentEffect.SetRemoteConnectors(var reachable) ->
          input(new ReplicationInputEvent.RemoteConnectorsChanged(reachable));
      case NodeAgentEffect.JoinAkkaCluster _ -> startAuthority();
      case NodeAgentEffect.UpdateReportingView _,
          NodeAgentEffect.EnqueueReports _ -> {} // Reports are not simulated.
    }
  }

  private void input(ReplicationInputEvent input) {
    node.later(0, () -> replica.input(input));
  }

  private void scheduleResync(Duration delay) {
    long generation = ++resyncGeneration;
    node.later(
        delay.toMillis(),
        () -> {
          if (generation == resyncGeneration) {
            handle(new NodeAgentInputEvent.ResyncDue());
          }
        });
  }

  /**
   * Starts the authority on the cluster's first node once that node has a fabric address, and
   * publishes all current records.
   */
  private void startAuthority() {
    if (node.equals(node.cluster().authorityNode()) && !hasAuthority) {
      hasAuthority = true;
      node.later(
          0,
          () -> {
            node.cluster().reconcile();
            publish(node.cluster().authority().published());
            node.later(AUTHORITY_RESYNC_MILLIS, this::resyncAuthority);
          });
    }
  }

  private void resyncAuthority() {
    publish(node.cluster().reconcile());
    node.later(AUTHORITY_RESYNC_MILLIS, this::resyncAuthority);
  }
}
