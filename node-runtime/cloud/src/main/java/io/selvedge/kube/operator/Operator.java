// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.control.ControlLoop;
import io.selvedge.kube.control.ControlLoopClock;
import io.selvedge.kube.control.ServerSideApplier;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.model.LiveKubeObjects;
import io.selvedge.kube.model.OperatorInputs;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.OperatorReconcilePlan;
import io.selvedge.model.Backoff;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.RolloutReport;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles agent pods, invitations and Calico IPPools with the Fabric resource. No other part of
 * the fabric waits for the operator. Each round lists the objects again, so the process can be
 * killed at any point.
 */
public final class Operator implements ControlLoop.Task {
  /**
   * The interval for checking whether the model's inputs have changed. The check does not contact
   * the API server.
   */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  /** The maximum time between two rounds, because a watch can fail without any notification. */
  private static final Duration RESYNC_INTERVAL = Duration.ofMinutes(5);

  private static final Duration MIN_ROUND_INTERVAL = Duration.ofMillis(500);

  private static final Backoff BACKOFF =
      Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(1));

  private final KubeApiConnectionConfig access;
  private final OperatorObjectCache objects;
  private final OperatorHostNode host;
  private final RecordSyncTracker syncs = new RecordSyncTracker();
  private Backoff requeues = BACKOFF;
  private @Nullable OperatorInputs known;
  private RolloutReport reported = RolloutReport.NONE;

  /** The client whose watches run until the next round. */
  private @Nullable KubeResourceClient watching;

  /** The cloud node on which the operator runs. */
  public interface OperatorHostNode {
    /** Returns whether this cloud node is the one that currently runs the operator. */
    boolean isLeader();

    /** Returns the name of this node. */
    String name();

    /** Returns whether a node that hosts the authority is not a working member of its cluster. */
    boolean isOutsideCluster(String node);

    /** Returns the current intent, or null if none has been accepted yet. */
    @Nullable Intent intent();

    /** Returns the current grants, by node name. */
    Map<String, NodeGrant> grants();

    /** Returns the pod CIDRs of the admitted clusters of the cluster set, by cluster name. */
    Map<String, SortedSet<Cidr>> admittedCidrs();

    /**
     * Returns the join configuration, with an invitation for each of the given edges that needs
     * one. Invitations are reused while they are valid.
     */
    JoinConfig joinConfig(List<String> edges) throws IOException;

    /**
     * Prepares edges that lost their keys in an uninstall to be invited again.
     *
     * @param fabricUid the UID of the Fabric object, which is new for each installation
     * @param running the nodes whose agent pod is running
     * @param withoutKeys the edges whose bare pod reports that the host is not enrolled
     */
    void recoverFromReinstall(String fabricUid, Set<String> running, Set<String> withoutKeys)
        throws IOException;

    /**
     * Polls all nodes over the fabric for their health, and blocks until the results are in. The
     * results disregard the failures that the operator has reported.
     *
     * @param first the nodes for which the health in the audit log does not suffice
     */
    Map<String, NodeHealth> pollNodes(List<String> first);

    /** Publishes the state of the rollout and of the agent pods. */
    void reportRollout(RolloutReport report);

    /** Adds the stage that the rollout has entered to the history. */
    void recordRollout(RolloutReport report);

    /** Reports why the objects cannot be reconciled. Null clears the error. */
    void reportError(@Nullable String error);
  }

  public Operator(
      KubeApiConnectionConfig access, OperatorObjectCache objects, OperatorHostNode host) {
    this.access = access;
    this.objects = objects;
    this.host = host;
  }

  /** Returns the loop, which runs until its thread is interrupted. */
  public Runnable loop() {
    return new ControlLoop(
        this,
        ControlLoopClock.SYSTEM,
        objects.poolChanges(),
        POLL_INTERVAL,
        MIN_ROUND_INTERVAL,
        BACKOFF);
  }

  @Override
  public boolean hasNewInput() {
    return !Objects.equals(known, facts());
  }

  @Override
  public Duration reconcile(boolean notified) throws IOException, InterruptedException {
    disconnect();
    var facts = facts();
    var backoff = notified || !Objects.equals(known, facts) ? BACKOFF : requeues;
    known = facts;
    if (facts == null || facts.workloads() == null) {
      host.reportRollout(RolloutReport.NONE);
    }
    if (facts == null) {
      return RESYNC_INTERVAL;
    }
    var api = new KubeResourceClient(access);
    watching = api;
    long start = System.nanoTime();
    var live = api.list(facts.kinds());
    var listing = Duration.ofNanos(System.nanoTime() - start);
    var plan = reconcile(facts, live);
    var rollout = plan.rollout();
    if (rollout != null) {
      // A round whose writes have failed must not repeat its event.
      boolean isRepeated =
          rollout.generation() == reported.generation() && rollout.stage() == reported.stage();
      var restarting = live.nodesWithPod(pod -> !pod.ready() && !pod.failure().isEmpty());
      reported = rollout.after(reported, restarting);
      host.reportRollout(reported);
      // The writes may delete the operator's own pod, so they come last.
      if (plan.isNewStage() && !isRepeated) {
        host.recordRollout(rollout);
      }
    }
    ServerSideApplier.writeAll(plan.writes(), host::isLeader, api::write);
    // Pause for four times as long as the listing took. In a large cluster some pod is
    // always changing, so rounds would otherwise run continuously and overload the API server.
    Thread.sleep(listing.multipliedBy(4));
    api.onChange(objects.poolChanges()::release);
    requeues = plan.requeue() ? backoff.doubled() : BACKOFF;
    return plan.requeue() ? backoff.pause() : RESYNC_INTERVAL;
  }

  @Override
  public void reportFailure(@Nullable Throwable failure) {
    host.reportError(
        failure == null
            ? null
            : KubeApiConnectionConfig.describe(
                failure, "run 'selvedge upgrade', or apply operator/rbac.yaml of the Helm chart"));
  }

  @Override
  public void disconnect() {
    if (watching != null) {
      watching.close();
      watching = null;
    }
  }

  /** Returns the current inputs, or null while the operator must not act. It is polled. */
  public @Nullable OperatorInputs facts() {
    var intent = host.intent();
    return intent == null || !isLeader()
        ? null
        : objects.facts(intent, host::grants, host.admittedCidrs());
  }

  @Override
  public boolean isLeader() {
    return host.isLeader();
  }

  /** Computes the writes that turn the live objects into the desired objects. */
  public OperatorReconcilePlan reconcile(OperatorInputs facts, LiveKubeObjects live)
      throws IOException {
    var bareEdges = facts.bareEdges().stream().map(NodeFacts::name).toList();
    var withoutKeys = live.nodesWithPod(AgentPod::lacksKeys);
    withoutKeys.retainAll(Set.copyOf(bareEdges));
    host.recoverFromReinstall(
        facts.uid(), live.nodesWithPod(pod -> pod.phase() == AgentPod.Phase.RUNNING), withoutKeys);
    var config = host.joinConfig(bareEdges);
    var pollCache = new ArrayList<Map<String, NodeHealth>>(1);
    return OperatorReconcilePlan.of(
        facts,
        config,
        live,
        node -> {
          if (pollCache.isEmpty()) {
            var all = host.pollNodes(live.nodesInRollout());
            syncs.update(live.pods(), name -> isCurrent(all.get(name)), Instant.now());
            pollCache.add(all);
          }
          boolean connector = facts.fabric().connectors().containsKey(node);
          var health = health(node, connector, syncs.keepsUp(node), pollCache.getFirst());
          return health == AgentRollingUpdate.NodeHealth.HEALTHY && host.isOutsideCluster(node)
              ? AgentRollingUpdate.NodeHealth.DEGRADED
              : health;
        },
        host.name(),
        Instant.now());
  }

  private static boolean isCurrent(@Nullable NodeHealth report) {
    return report != null && report.responded() && report.current();
  }

  /**
   * Classifies a node's health from the poll results. A connector without a healthy tunnel is
   * degraded, because the nodes that could blame it cannot respond.
   */
  static AgentRollingUpdate.NodeHealth health(
      String node, boolean connector, boolean keepsUp, Map<String, NodeHealth> all) {
    var report = all.get(node);
    if (report == null || !report.responded()) {
      return AgentRollingUpdate.NodeHealth.UNRESPONSIVE;
    }
    if (report.cause().startsWith(LocalNodeHealth.SETTINGS_REVERTED + ":")) {
      return AgentRollingUpdate.NodeHealth.REVERTED;
    }
    if (report.isBroken() || (connector && report.healthyTunnels() == 0 && all.size() > 1)) {
      return AgentRollingUpdate.NodeHealth.DEGRADED;
    }
    return (report.current() || keepsUp) && report.state() == NodeHealth.State.HEALTHY
        ? AgentRollingUpdate.NodeHealth.HEALTHY
        : AgentRollingUpdate.NodeHealth.SYNCING;
  }
}
