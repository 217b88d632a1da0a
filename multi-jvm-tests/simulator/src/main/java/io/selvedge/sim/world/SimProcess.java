// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.node.ReplicaInput;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.sim.net.UdpEndpoint;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node agent process, which runs the production {@link NodeCore} without an actor
 * system. Each message between the agent's components becomes a separate simulation event, which
 * emulates an actor mailbox. A simulated crash discards the instance.
 */
public final class SimProcess {
  private static final Duration RESYNC_INTERVAL = Duration.ofSeconds(30);
  private static final Backoff BACKOFF =
      Backoff.between(Duration.ofMillis(500), Duration.ofSeconds(30));

  /**
   * The interval at which the authority rereads the desired state without a change notification.
   */
  private static final long AUTHORITY_RESYNC_MILLIS = 60_000;

  private final SimNode node;
  private final NodeCore core;
  private final SimReplicaDriver replica;
  private final SimHostDriver host;
  private final SimServiceDriver services;
  private final SimPolicyDriver policies;
  private long resyncGeneration;
  private boolean hasAuthority;

  SimProcess(SimNode node, List<SignedRecord> enrollment) {
    this.node = node;
    this.core = new NodeCore(node.world().code().planner(node), RESYNC_INTERVAL, BACKOFF);
    this.replica = new SimReplicaDriver(node, enrollment, this::handle);
    this.host = new SimHostDriver(node, this::handle);
    this.services = new SimServiceDriver(node, this::handle);
    this.policies = new SimPolicyDriver(node, this::handle);
  }

  void start() {
    host.tick();
    replica.open();
    republish();
  }

  /** Returns the record replica, or null while it is restarting after a disk failure. */
  @Nullable RecordReplica replica() {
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
  public @Nullable Plan latestPlan() {
    return core.desiredPlan();
  }

  /**
   * Returns the plan that was last applied to the host, or null if no plan has been applied yet.
   */
  public @Nullable Plan appliedPlan() {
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

  void onIkeProbeReply(IkeEndpoint probe) {
    host.onIkeProbeReply(probe);
  }

  void receive(UdpEndpoint from, SimNatTraversal.Binding binding) {
    host.onStunBinding(from, binding);
  }

  /**
   * Delivers records from the authority, which must run on this node, to the {@link NodeCore} for
   * replication.
   */
  void publish(List<SignedRecord> records) {
    handle(new NodeInput.AuthorityRecordsPublished(records));
  }

  private void republish() {
    handle(new NodeInput.RepublishDue());
    node.later(NodeCore.REPUBLISH_INTERVAL.toMillis(), this::republish);
  }

  private void handle(NodeInput input) {
    var before = core.desiredPlan();
    var effects = core.on(input);
    var plan = core.desiredPlan();
    if (plan != null && !plan.equals(before)) {
      node.world().observer().onPlanned(node, plan);
    }
    effects.forEach(this::perform);
  }

  private void perform(NodeEffect effect) {
    switch (effect) {
      case NodeEffect.Reconcile pass -> node.later(1, () -> host.reconcile(pass));
      case NodeEffect.ScheduleResync(var delay) -> scheduleResync(delay);
      case NodeEffect.UpdatePaths(var plan) -> node.later(0, () -> host.updatePaths(plan));
      case NodeEffect.SetPlanningFault(var failure) -> {
        if (failure != null) {
          throw failure;
        }
      }
      case NodeEffect.SetPathMtu _,
          NodeEffect.DeliverForwardingProbeResult _,
          NodeEffect.WarnAddressOverlaps _ -> {}
      case NodeEffect.RecheckPaths _ -> node.later(0, host::recheckPaths);
      case NodeEffect.RecheckPath(var peer) -> node.later(0, () -> host.recheckPath(peer));
      case NodeEffect.AnnounceRelayFallback(var peer) ->
          input(new ReplicaInput.FellBackToRelay(peer));
      case NodeEffect.BindFabricAddress(var address) -> node.later(0, () -> replica.bind(address));
      case NodeEffect.SetReachablePeers(var peers) ->
          input(new ReplicaInput.ReachablePeersChanged(peers));
      case NodeEffect.SetObservedEndpoints(var peers) ->
          input(new ReplicaInput.EndpointsObserved(peers));
      case NodeEffect.PublishAuthorityRecords(var records) ->
          input(new ReplicaInput.RecordsPublished(records));
      case NodeEffect.UpdatePolicies update -> policies.onUpdate(update);
      case NodeEffect.UpdateServices update -> services.onUpdate(update);
      case NodeEffect.PublishLocalRecord(var payload) ->
          input(new ReplicaInput.LocalRecordChanged(payload));
      case NodeEffect.PublishExports(var parts) -> input(new ReplicaInput.ExportsChanged(parts));
      case NodeEffect.SetRemoteConnectors(var reachable) ->
          input(new ReplicaInput.RemoteConnectorsChanged(reachable));
      case NodeEffect.JoinAkkaCluster _ -> startAuthority();
      case NodeEffect.UpdateReportingView _,
          NodeEffect.EnqueueReports _ -> {} // Reports are not simulated.
    }
  }

  private void input(ReplicaInput input) {
    node.later(0, () -> replica.input(input));
  }

  private void scheduleResync(Duration delay) {
    long generation = ++resyncGeneration;
    node.later(
        delay.toMillis(),
        () -> {
          if (generation == resyncGeneration) {
            handle(new NodeInput.ResyncDue());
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
