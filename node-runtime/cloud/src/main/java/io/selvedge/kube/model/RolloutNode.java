// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.RolloutState.NodeUpdate;
import io.selvedge.kube.model.RolloutState.Stage;
import io.selvedge.model.Intent;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state machine of one node in one round of an {@link AgentRollingUpdate}. */
final class RolloutNode {
  /** The time for a new pod to start, which includes the download of its images. */
  private static final int START_SECONDS = 1_800;

  /** The time for which a node may be unhealthy while its new pod runs. */
  private static final int RECOVERY_SECONDS = 240;

  enum State {
    /** The kubelet is unreachable, and the rollout is not to blame. */
    OFFLINE,
    /** The pod is outdated, and works. */
    PENDING,
    /** The pod is outdated, and does not work. */
    BROKEN,
    /** An earlier release has left the node unhealthy. */
    NEEDS_REPAIR,
    /** The rollout can neither update the node nor count it as updated. */
    BLOCKED,
    /** The pod is starting for another reason than the rollout. */
    STARTING,
    UPDATING,
    /** The node was healthy after its update, and has a limited time to recover. */
    RELAPSED,
    FAILED,
    UPDATED
  }

  private final NodeFacts facts;
  private final @Nullable AgentPod pod;
  private final boolean isOutdated;
  private final Function<String, NodeHealth> health;

  /** The stored progress; null if the rollout does not watch the node. */
  private @Nullable NodeUpdate update;

  private State state = State.BLOCKED;

  RolloutNode(
      NodeFacts facts,
      @Nullable AgentPod pod,
      boolean isOutdated,
      Function<String, NodeHealth> health) {
    this.facts = facts;
    this.pod = pod;
    this.isOutdated = isOutdated;
    this.health = health;
  }

  /** Derives the state from the pod, the health and the stored progress. */
  void observe(RolloutState rollout, long now) {
    update = rollout.updates().get(name());
    if (!facts.kubeletReachable()) {
      state = observeOffline(rollout, now);
    } else if (isOutdated) {
      state = observeOutdated(now);
    } else if (update == null
        || (isAt(Stage.SUPERSEDED) && !rollout.canaryPassed() && isBetweenPods())) {
      state = observeUnwatched(rollout);
    } else {
      state = observeUpdate(update, rollout.canaryPassed(), now);
    }
  }

  private State observeOffline(RolloutState rollout, long now) {
    boolean hasLeftAsExpected =
        Intent.isExpectedOffline(facts.labels()) && (isAt(Stage.HEALTHY) || isAt(Stage.RELAPSED));
    if (hasLeftAsExpected || (isOutdated && isAt(Stage.SCHEDULED))) {
      update = null;
    }
    if (isOutdated || rollout.isProven()) {
      enter(Stage.SUPERSEDED, now);
    }
    return isTrying() ? State.FAILED : State.OFFLINE;
  }

  private State observeOutdated(long now) {
    if (update != null && !isAt(Stage.SCHEDULED) && !isHealthy() && !isAsDegradedAsBefore()) {
      enter(Stage.SUPERSEDED, now);
      return State.NEEDS_REPAIR;
    }
    update = null;
    return switch (health()) {
      case HEALTHY, DEGRADED, REVERTED -> State.PENDING;
      case SYNCING -> State.BLOCKED;
      // A ready node may have just gone offline, which Kubernetes notices only after a minute.
      case UNRESPONSIVE -> isReady() ? State.BLOCKED : State.BROKEN;
    };
  }

  private State observeUnwatched(RolloutState rollout) {
    if (isRunning() && (isReady() || health() == NodeHealth.DEGRADED)) {
      return State.UPDATED;
    }
    if (isRunning() && health() == NodeHealth.REVERTED) {
      return State.FAILED;
    }
    // Something other than the rollout may have given the connector its new pod.
    if (isConnector() && isFailing() && rollout.isInstalled() && !rollout.isProven()) {
      return State.FAILED;
    }
    return isFailing() ? State.BLOCKED : State.STARTING;
  }

  private State observeUpdate(NodeUpdate previous, boolean canaryPassed, long now) {
    if (isHealthy() || isAsDegradedAsBefore()) {
      enter(Stage.HEALTHY, now);
      return State.UPDATED;
    }
    var stage =
        switch (previous.stage()) {
          case SCHEDULED, SUPERSEDED, STARTED -> isRunning() ? Stage.RUNNING : Stage.STARTED;
          case RUNNING -> Stage.RUNNING;
          case HEALTHY, RELAPSED -> Stage.RELAPSED;
        };
    update = previous.enter(stage, now);
    // A running pod still shows its last failure, which may be a later reboot of its host.
    boolean hasCrashed = isFailing() || (stage == Stage.RUNNING && !failure().isEmpty());
    boolean hasTimedOut =
        now - update.since() > (stage == Stage.STARTED ? START_SECONDS : RECOVERY_SECONDS);
    if (hasCrashed || hasTimedOut || (isRunning() && health() == NodeHealth.REVERTED)) {
      boolean wasBrokenBefore = previous.before() == NodeHealth.UNRESPONSIVE;
      return wasBrokenBefore && canaryPassed && !isConnector() ? State.BLOCKED : State.FAILED;
    }
    return stage == Stage.RELAPSED ? State.RELAPSED : State.UPDATING;
  }

  /**
   * Starts the update, and returns whether to delete the pod now. A node is recorded one round
   * before its pod is deleted, so that a restarted operator knows every node that it has touched.
   */
  boolean start(@Nullable NodeUpdate stored, long now) {
    boolean isRecorded =
        stored != null && (state == State.NEEDS_REPAIR || stored.stage() == Stage.SCHEDULED);
    update = isRecorded ? stored : new NodeUpdate(Stage.SCHEDULED, now, health());
    enter(state == State.NEEDS_REPAIR ? Stage.STARTED : Stage.SCHEDULED, now);
    state = State.UPDATING;
    return isRecorded;
  }

  /** Returns the reason why the node is not updated. */
  String describe() {
    if (!facts.kubeletReachable()) {
      return state == State.FAILED ? "it went offline after its update began" : "it is offline";
    }
    if (pod == null || isBetweenPods() || (isOutdated && state == State.UPDATING)) {
      return "its pod is being replaced";
    }
    if (isRunning() && health() == NodeHealth.REVERTED) {
      return "it has returned to its previous settings";
    }
    // A ready pod still shows its last failure, which may be long ago.
    if (!failure().isEmpty() && (state == State.FAILED || !isReady())) {
      return "pod %s: %s".formatted(pod.name(), failure());
    }
    if (!isRunning()) {
      return "its pod is starting";
    }
    return health() == NodeHealth.UNRESPONSIVE ? "its agent does not respond" : "it is not healthy";
  }

  boolean is(State... states) {
    return List.of(states).contains(state);
  }

  /** Returns whether the node has been given the current release, or is about to get it. */
  boolean isTrying() {
    return update != null && !isAt(Stage.SUPERSEDED);
  }

  /** Returns whether the node is healthy, with a ready pod or with an agent that needs none. */
  boolean isAvailable() {
    return facts.kubeletReachable()
        && is(State.PENDING, State.UPDATED, State.STARTING)
        && (isHealthy() || (pod == null && health() == NodeHealth.HEALTHY));
  }

  /** Returns whether the node is worse than degraded. */
  boolean isDown() {
    return !isAvailable() && !is(State.PENDING, State.UPDATED);
  }

  /** Returns whether the pod has failed to start, or has crashed and not started again. */
  boolean isFailing() {
    return !isBetweenPods() && !isRunning() && !failure().isEmpty();
  }

  /** Returns whether this update has made the node return to its previous settings. */
  boolean hasRejectedSettings() {
    return update != null
        && update.before() != NodeHealth.REVERTED
        && health() == NodeHealth.REVERTED;
  }

  /** A cloud node that is between two pods counts as a connector, because it may be one. */
  boolean isConnector() {
    return pod != null ? pod.isConnectorOrCloudPod() : !facts.edge();
  }

  String site() {
    return facts.site().isEmpty() ? "/" + name() : facts.site();
  }

  String name() {
    return facts.name();
  }

  NodeFacts facts() {
    return facts;
  }

  @Nullable AgentPod pod() {
    return pod;
  }

  boolean isOutdated() {
    return isOutdated;
  }

  @Nullable NodeUpdate update() {
    return update;
  }

  NodeHealth health() {
    return health.apply(name());
  }

  private boolean isHealthy() {
    return isReady() && health() == NodeHealth.HEALTHY;
  }

  private boolean isAsDegradedAsBefore() {
    return update != null
        && update.before() != NodeHealth.HEALTHY
        && isRunning()
        && health() == NodeHealth.DEGRADED;
  }

  private boolean isReady() {
    return pod != null && isRunning() && pod.ready();
  }

  private boolean isRunning() {
    return pod != null && pod.phase() == Phase.RUNNING;
  }

  boolean isBetweenPods() {
    return pod == null || pod.phase() == Phase.DELETED;
  }

  private String failure() {
    return pod == null || isBetweenPods() ? "" : pod.failure();
  }

  private boolean isAt(Stage stage) {
    return update != null && update.stage() == stage;
  }

  private void enter(Stage stage, long now) {
    update = update == null ? null : update.enter(stage, now);
  }
}
