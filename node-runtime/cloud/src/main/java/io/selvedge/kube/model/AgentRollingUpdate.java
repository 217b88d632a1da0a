// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.RolloutState.NodeUpdate;
import io.selvedge.kube.model.RolloutState.Stage;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.Intent;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes one round of the rolling update: first the canaries, then the other edges and cloud
 * agents in parallel, then one connector at a time, and last the operator's own pod.
 *
 * <p>A node is recorded in the {@link RolloutState} one round before its pod is deleted, so a
 * restarted operator resumes at the same point.
 */
public final class AgentRollingUpdate {
  private static final int MAX_LISTED_NODES = 3;

  /** These two limits let the state fit into a ConfigMap. */
  private static final int MAX_PARALLEL = 1_000;

  private static final int MAX_WATCHED = 2_000;

  /** The time for a new pod to start, which includes the download of its images. */
  private static final int START_SECONDS = 1_800;

  /** The time for which a node may be unhealthy while its new pod runs. */
  private static final int RECOVERY_SECONDS = 240;

  /** The health of a node itself, to which offline peers make no difference. */
  public enum NodeHealth {
    HEALTHY,
    /** The node is starting, or has not applied the latest records. */
    SYNCING,
    DEGRADED,
    UNRESPONSIVE
  }

  /** The progress of the update, which the operator stores in its ConfigMap. */
  public enum RolloutPhase {
    UPDATING,
    /** Nodes have failed, or no canary is online. The update resumes when that changes. */
    STOPPED,
    /** Every reachable node is up to date. */
    COMPLETE
  }

  /** The result of a round. The message shows the progress to users. */
  public record Step(
      RolloutState state, Set<AgentPod> deletions, String message, RolloutPhase phase) {}

  private final Map<String, NodeFacts> nodes;
  private final Function<AgentPod, String> hash;
  private final Function<String, NodeHealth> health;
  private final RolloutSettings settings;
  private final long now;

  private final Map<String, AgentPod> pods = new TreeMap<>();
  private final Map<String, NodeUpdate> updates = new LinkedHashMap<>();
  private final Set<AgentPod> deletions = new LinkedHashSet<>();
  private final List<AgentPod> candidates = new ArrayList<>();
  private final List<AgentPod> notRunning = new ArrayList<>();
  private final Set<String> updated = new HashSet<>();
  private final Set<String> offline = new TreeSet<>();
  private final Set<String> busySites = new HashSet<>();

  /** The state of each node that is being updated, has failed, or cannot be updated yet. */
  private final Map<String, String> updating = new TreeMap<>();

  private final Map<String, String> failed = new TreeMap<>();
  private final Map<String, String> blocked = new TreeMap<>();

  /**
   * Creates the update for one round.
   *
   * @param agentPods the pods on the given nodes
   * @param hash returns the desired template hash for a pod
   * @param health returns the health of a node by name; called only for nodes that may need
   *     attention
   * @param now the time in seconds since the epoch
   */
  public AgentRollingUpdate(
      Map<String, NodeFacts> nodes,
      List<AgentPod> agentPods,
      Function<AgentPod, String> hash,
      Function<String, NodeHealth> health,
      RolloutSettings settings,
      long now) {
    this.nodes = nodes;
    this.hash = hash;
    this.health = health;
    this.settings = settings;
    this.now = now;
    for (var pod : agentPods) {
      if (pod.phase() == Phase.UNPLACED && isOutdated(pod)) {
        deletions.add(pod);
      }
      // A successor cannot be scheduled while the node has another pod.
      pods.merge(pod.node(), pod, (a, b) -> a.phase() == Phase.UNPLACED ? b : a);
    }
  }

  /** Returns the next step towards a release. Can be called only once. */
  public Step nextStep(RolloutState previous, String release) {
    boolean isSameRelease = release.equals(previous.release());
    previous
        .updates()
        .forEach((name, update) ->
            updates.put(name, isSameRelease ? update : update.enter(Stage.SUPERSEDED, now)));
    updates.keySet().retainAll(nodes.keySet());
    var all = ImmutableCopies.union(pods.keySet(), updates.keySet());
    all.forEach(name -> observe(name, pods.get(name)));

    var canaries = all.stream().filter(this::isCanary).toList();
    long observation = remainingObservation(canaries);
    boolean canaryPassed =
        (isSameRelease && previous.canaryPassed())
            || release.equals(previous.proven())
            || observation == 0;
    int tolerated = RolloutSettings.count(settings.maxFailed(), all.size());
    long unhealthy =
        failed.size()
            + updating.keySet().stream().filter(name -> isAt(name, Stage.RELAPSED)).count();
    replaceNotRunning(
        unhealthy <= tolerated && (canaryPassed || (!hasSelector() && updates.isEmpty())));
    startUpdates(
        Math.clamp(RolloutSettings.count(settings.maxUnavailable(), all.size()), 1, MAX_PARALLEL),
        canaryPassed,
        unhealthy > tolerated || (!canaryPassed && observation > 0));

    var proven = previous.proven();
    if (updating.isEmpty()
        && unhealthy <= tolerated
        && (canaryPassed || (updates.isEmpty() && all.stream().noneMatch(this::isOutdated)))) {
      proven = release;
      updates
          .keySet()
          .removeIf(name ->
              node(name).kubeletReachable()
                  ? updated.contains(name)
                  : !isAt(name, Stage.SUPERSEDED));
      // From now on, a tolerated failure that left its node offline is like any other outage.
      failed.keySet().stream().filter(name -> !updates.containsKey(name)).forEach(offline::add);
      offline.forEach(failed::remove);
    }
    updates.keySet().stream()
        .filter(updated::contains)
        .limit(canaryPassed ? Math.max(0, updates.size() - MAX_WATCHED) : 0)
        .toList()
        .forEach(updates::remove);

    var message =
        "%d of %d nodes updated, %d pending, %d offline"
                .formatted(
                    updated.size(),
                    all.size(),
                    all.size() - updated.size() - offline.size() - failed.size(),
                    offline.size())
            + (failed.isEmpty() ? "" : ", " + failed.size() + " failed");
    var phase = RolloutPhase.UPDATING;
    if (failed.size() > tolerated
        || (!failed.isEmpty() && updating.isEmpty() && (canaryPassed || observation <= 0))) {
      phase = RolloutPhase.STOPPED;
      message += "; the rollout stopped at " + list(failed);
    } else if (!updating.isEmpty()) {
      message += "; updating " + list(updating);
    } else if (!canaryPassed && observation > 0) {
      message += ", observing the canary for up to %d min".formatted(Math.ceilDiv(observation, 60));
    } else if (!candidates.isEmpty()
        && (blocked.isEmpty() || (!canaryPassed && offline.containsAll(canaries)))) {
      phase = RolloutPhase.STOPPED;
      message +=
          canaries.isEmpty()
              ? "; the rollout is paused because no edge or cloud agent has the labels in"
                  + " rollout.canary: label a node"
              : "; the rollout is paused until a canary is online: " + list(canaries);
    } else if (!blocked.isEmpty()) {
      message += "; waiting for " + list(blocked);
    } else {
      phase = RolloutPhase.COMPLETE;
      var later = offline.stream().filter(this::isOutdated).toList();
      message +=
          later.isEmpty()
              ? "; all pods are up to date"
              : "; the offline nodes are updated when they return: " + list(later);
    }
    return new Step(
        new RolloutState(release, proven, canaryPassed, updates), deletions, message, phase);
  }

  /** Classifies a node, and advances its update. */
  private void observe(String name, @Nullable AgentPod pod) {
    boolean online = node(name).kubeletReachable();
    var update = updates.get(name);
    if (pod != null && isOutdated(pod)) {
      observeOutdated(pod, update);
    } else if (update != null
        && (online || update.stage() != Stage.SUPERSEDED)
        && !hasLeftAsExpected(name)) {
      advance(
          name,
          pod,
          update.stage() == Stage.SUPERSEDED ? update.enter(Stage.STARTED, now) : update);
    } else if (!online) {
      offline.add(name);
    } else if (pod != null
        && pod.phase() == Phase.RUNNING
        && (pod.ready() || health.apply(name) == NodeHealth.DEGRADED)) {
      updated.add(name);
    } else {
      blocked.put(name, describe(pod));
      if (!isFailing(pod)) {
        busySites.add(site(name));
      }
    }
  }

  private void observeOutdated(AgentPod pod, @Nullable NodeUpdate update) {
    var name = pod.node();
    boolean online = node(name).kubeletReachable();
    var state = online ? health.apply(name) : NodeHealth.UNRESPONSIVE;
    boolean isRecorded = update != null && update.oldPod().equals(pod.uid());
    if (isRecorded && state != NodeHealth.UNRESPONSIVE) {
      deletions.add(pod);
      markUpdating(name);
      return;
    }
    if (isRecorded || (state == NodeHealth.HEALTHY && pod.ready())) {
      updates.remove(name);
    }
    boolean isRepair =
        updates.computeIfPresent(name, (_, each) -> each.enter(Stage.SUPERSEDED, now)) != null;
    if (!online) {
      offline.add(name);
    } else if (pod.phase() != Phase.RUNNING && state == NodeHealth.UNRESPONSIVE) {
      if (hasSelector() && isCanary(name)) {
        updates.putIfAbsent(name, new NodeUpdate(Stage.SUPERSEDED, now, false, ""));
      }
      notRunning.add(pod);
    } else if (isRepair || state == NodeHealth.HEALTHY || state == NodeHealth.DEGRADED) {
      candidates.add(pod);
    } else {
      // The node may have just gone offline, which Kubernetes notices only after a minute.
      blocked.put(name, describe(pod));
    }
  }

  /**
   * Replaces the outdated pods that serve no traffic, and so need not wait for their turn. They
   * wait while the release may be broken, because they may just be starting after a reboot.
   */
  private void replaceNotRunning(boolean isTrusted) {
    for (var pod : notRunning) {
      if (isTrusted || isConnector(pod.node()) || updates.containsKey(pod.node())) {
        deletions.add(pod);
        markUpdating(pod.node());
      } else {
        blocked.put(pod.node(), describe(pod));
      }
    }
  }

  /** Stops watching an updated node that is offline and has the label that permits it. */
  private boolean hasLeftAsExpected(String name) {
    return Intent.isExpectedOffline(node(name).labels())
        && (isAt(name, Stage.HEALTHY) || isAt(name, Stage.RELAPSED))
        && !node(name).kubeletReachable()
        && updates.remove(name) != null;
  }

  private void advance(String name, @Nullable AgentPod pod, NodeUpdate update) {
    boolean online = node(name).kubeletReachable();
    var stage = update.stage() == Stage.HEALTHY ? Stage.RELAPSED : update.stage();
    if (online && pod != null && pod.phase() == Phase.RUNNING) {
      var state = health.apply(name);
      if ((state == NodeHealth.HEALTHY && pod.ready())
          || (state == NodeHealth.DEGRADED && !update.wasHealthy())) {
        updates.put(name, update.enter(Stage.HEALTHY, now));
        updated.add(name);
        return;
      }
      stage = stage == Stage.STARTED ? Stage.RUNNING : stage;
    }
    var next = update.enter(stage, now);
    updates.put(name, next);
    boolean hasFailed =
        !online
            || isFailing(pod)
            || (stage == Stage.RUNNING
                && pod != null
                && pod.phase() == Phase.RUNNING
                && !pod.failure().isEmpty())
            || now - next.since() > (stage == Stage.STARTED ? START_SECONDS : RECOVERY_SECONDS);
    (hasFailed ? failed : updating)
        .put(name, online ? describe(pod) : "it went offline after its update began");
    busySites.add(site(name));
  }

  /**
   * Returns the seconds for which the canaries must remain healthy, or -1 if they are not all
   * updated. Without a selector, the first node that this rollout has updated is the canary.
   */
  private long remainingObservation(List<String> canaries) {
    if (!hasSelector()
        && canaries.stream()
            .allMatch(
                name -> offline.contains(name) || !(updates.containsKey(name) || isOutdated(name)))
        && (canaries.stream().anyMatch(updated::contains)
            || canaries.stream().noneMatch(this::isOutdated))) {
      return 0; // The release changes nothing that a canary could test.
    }
    var group =
        canaries.stream()
            .filter(name -> hasSelector() ? !offline.contains(name) : isAt(name, Stage.HEALTHY))
            .toList();
    return group.isEmpty() || !updated.containsAll(group)
        ? -1
        : group.stream()
            .map(updates::get)
            .filter(Objects::nonNull)
            .mapToLong(update -> update.since() + settings.canarySeconds() - now)
            .reduce(0, Math::max);
  }

  /**
   * Starts as many updates as the limits allow. A node that an earlier release left unhealthy is
   * repaired first, even while the rollout is halted.
   */
  private void startUpdates(int limit, boolean canaryPassed, boolean halted) {
    candidates.sort(Comparator.comparingInt(this::rank));
    boolean isConnectorBusy = updating.keySet().stream().anyMatch(this::isConnector);
    for (var pod : candidates) {
      var name = pod.node();
      boolean isRepair = updates.containsKey(name);
      boolean isAlone = isConnector(name) || !(canaryPassed || hasSelector());
      boolean isDue =
          isRepair
              ? isConnector(name) || updating.size() < limit
              : !halted
                  && (canaryPassed || isCanary(name))
                  && updating.size() < (isAlone ? 1 : limit);
      if (!isDue || isConnectorBusy) {
        continue;
      }
      if (busySites.contains(site(name))) {
        blocked.put(name, "another node of its site is unavailable");
        continue;
      }
      if (isRepair) {
        deletions.add(pod);
      } else {
        updates.put(
            name,
            new NodeUpdate(
                Stage.STARTED, now, health.apply(name) == NodeHealth.HEALTHY, pod.uid()));
      }
      markUpdating(name);
      isConnectorBusy = isConnector(name);
    }
  }

  /** Orders the candidates. A broken connector comes first, because no edge recovers without it. */
  private int rank(AgentPod pod) {
    if (updates.containsKey(pod.node())) {
      return pod.isConnectorOrCloudPod() ? 0 : 1;
    }
    if (pod.isConnectorOrCloudPod()) {
      return pod.isCloudPod() ? 5 : 4;
    }
    return health.apply(pod.node()) == NodeHealth.HEALTHY ? 2 : 3;
  }

  /** A running pod still shows its last failure, such as the reboot of its host. */
  private static boolean isFailing(@Nullable AgentPod pod) {
    return pod != null
        && pod.phase() != Phase.DELETED
        && pod.phase() != Phase.RUNNING
        && !pod.failure().isEmpty();
  }

  private void markUpdating(String name) {
    updating.put(name, describe(null));
    busySites.add(site(name));
  }

  private String describe(@Nullable AgentPod pod) {
    if (pod == null || pod.phase() == Phase.DELETED) {
      return "its pod is being replaced";
    }
    if (!pod.failure().isEmpty()) {
      return "pod %s: %s".formatted(pod.name(), pod.failure());
    }
    if (pod.phase() != Phase.RUNNING) {
      return "its pod is starting";
    }
    return health.apply(pod.node()) == NodeHealth.UNRESPONSIVE
        ? "its agent does not respond"
        : "it is not healthy";
  }

  private static String list(Map<String, String> states) {
    return list(
        states.entrySet().stream()
            .map(each -> each.getKey() + " (" + each.getValue() + ")")
            .toList());
  }

  private static String list(List<String> items) {
    return TextFormatting.abbreviate(items, MAX_LISTED_NODES);
  }

  private boolean isOutdated(String name) {
    var pod = pods.get(name);
    return pod != null && isOutdated(pod);
  }

  private boolean isOutdated(AgentPod pod) {
    return pod.phase() != Phase.DELETED
        && (!pod.hash().equals(hash.apply(pod))
            || (!pod.isCloudPod()
                && !pod.arguments().equals(AgentAnnotationTranslator.of(node(pod.node())))));
  }

  private boolean isAt(String name, Stage stage) {
    var update = updates.get(name);
    return update != null && update.stage() == stage;
  }

  private boolean hasSelector() {
    return !settings.canary().requirements().isEmpty();
  }

  private boolean isCanary(String name) {
    return !isConnector(name) && settings.canary().matches(node(name).labels());
  }

  /** A cloud node that is between two pods counts as a connector, because it may be one. */
  private boolean isConnector(String name) {
    var pod = pods.get(name);
    return pod != null ? pod.isConnectorOrCloudPod() : !node(name).edge();
  }

  private String site(String name) {
    return node(name).site().isEmpty() ? "/" + name : node(name).site();
  }

  private NodeFacts node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }
}
