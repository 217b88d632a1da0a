// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static io.selvedge.kube.model.RolloutNode.State.BLOCKED;
import static io.selvedge.kube.model.RolloutNode.State.BROKEN;
import static io.selvedge.kube.model.RolloutNode.State.FAILED;
import static io.selvedge.kube.model.RolloutNode.State.NEEDS_REPAIR;
import static io.selvedge.kube.model.RolloutNode.State.OFFLINE;
import static io.selvedge.kube.model.RolloutNode.State.PENDING;
import static io.selvedge.kube.model.RolloutNode.State.RELAPSED;
import static io.selvedge.kube.model.RolloutNode.State.STARTING;
import static io.selvedge.kube.model.RolloutNode.State.UPDATED;
import static io.selvedge.kube.model.RolloutNode.State.UPDATING;

import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.RolloutNode.State;
import io.selvedge.kube.model.RolloutState.NodeUpdate;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Computes one round of the rolling update: first the canaries, then the other edges and cloud
 * agents in parallel, then one connector or standby authority at a time, and last the operator's
 * own pod.
 *
 * <p>Each {@link RolloutNode} is in one state. An outdated pod is replaced if no {@link Rule}
 * forbids it. The round depends only on its inputs, so the operator can restart at any time.
 */
public final class AgentRollingUpdate {
  private static final int MAX_LISTED_NODES = 3;

  /** These two limits let the state fit into a ConfigMap. */
  private static final int MAX_PARALLEL = 1_000;

  private static final int MAX_WATCHED = 2_000;

  /** The health of a node itself, to which offline peers make no difference. */
  public enum NodeHealth {
    HEALTHY,
    /** The node is starting, or has not applied the latest records. */
    SYNCING,
    DEGRADED,
    /** The node reached no connector with its new settings, and uses the previous ones. */
    REVERTED,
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

  /**
   * The result of a round.
   *
   * @param message the progress, for users
   * @param failures the reason for each node whose update has failed or whose pod is crashing
   */
  public record Step(
      RolloutState state,
      Set<AgentPod> deletions,
      String message,
      RolloutPhase phase,
      SortedMap<String, String> failures) {}

  /** The conditions for replacing a pod. */
  private enum Rule {
    CANARIES_FIRST,
    STOP_AFTER_FAILURES,
    UPDATE_CONNECTORS_ALONE,
    MAX_UNAVAILABLE,
    KEEP_A_WORKING_CONNECTOR,
    KEEP_A_MAJORITY,
    ONE_NODE_PER_SITE
  }

  /**
   * The nodes of a highly available authority.
   *
   * @param names the nodes that the cloud DaemonSet selects, including any whose Node is missing
   * @param active the node on which the operator runs
   */
  public record Authorities(Set<String> names, String active) {
    public static final Authorities SINGLE = new Authorities(Set.of(), "");
  }

  private final List<RolloutNode> nodes = new ArrayList<>();
  private final List<RolloutNode> connectors;
  private final Authorities authorities;
  private final RolloutSettings settings;
  private final long now;

  private final Set<RolloutNode> canaries = new LinkedHashSet<>();
  private final Set<String> busySites = new HashSet<>();
  private int updating;
  private boolean canaryPassed;
  private boolean isHalted;

  /**
   * Creates the update for one round.
   *
   * @param pods the pods on the given nodes
   * @param isOutdated returns whether a pod differs from the desired release
   * @param health returns the health of a node by name; called only for nodes that may need
   *     attention
   * @param now the time in seconds since the epoch
   */
  public AgentRollingUpdate(
      Map<String, NodeFacts> facts,
      List<AgentPod> pods,
      Predicate<AgentPod> isOutdated,
      Function<String, NodeHealth> health,
      Authorities authorities,
      RolloutSettings settings,
      long now) {
    this.authorities = authorities;
    this.settings = settings;
    this.now = now;
    var byNode = new HashMap<String, AgentPod>();
    // A successor cannot be scheduled while the node has another pod.
    pods.forEach(
        pod -> byNode.merge(pod.node(), pod, (a, b) -> a.phase() == Phase.UNPLACED ? b : a));
    new TreeMap<>(facts)
        .forEach((name, node) -> {
          var pod = byNode.get(name);
          boolean needsUpdate = pod != null && pod.phase() != Phase.DELETED && isOutdated.test(pod);
          if (!node.usesSystemd()) {
            nodes.add(new RolloutNode(node, pod, needsUpdate, health));
          }
        });
    connectors = select(nodes, node -> node.facts().isActiveConnector());
  }

  /** Returns the next step towards a release. Can be called only once. */
  public Step nextStep(RolloutState stored, String release) {
    var previous = stored.towards(release, now);
    nodes.forEach(node -> node.observe(previous, now));
    nodes.removeIf(node ->
        node.pod() == null && node.update() == null && !node.facts().edge() && !isAuthority(node));
    var candidates = new ArrayList<>(in(PENDING, BROKEN, NEEDS_REPAIR));
    candidates.sort(
        Comparator.comparingInt(AgentRollingUpdate::rank)
            .thenComparing(node -> node.name().equals(authorities.active()))
            .thenComparing(node -> !previous.updates().containsKey(node.name())));

    long observation = previous.canaryPassed() ? 0 : observeCanaries(previous, candidates);
    canaryPassed = observation == 0;
    isHalted = exceedsTolerance(in(FAILED, RELAPSED), previous);
    updating = in(UPDATING, RELAPSED).size();
    in(STARTING, UPDATING, RELAPSED, FAILED).forEach(node -> busySites.add(node.site()));

    var deletions = new LinkedHashSet<AgentPod>();
    var waiting = reasons(in(BLOCKED, STARTING));
    for (var node : candidates) {
      var broken = Stream.of(Rule.values()).filter(rule -> !permits(rule, node)).findFirst();
      if (broken.isEmpty()) {
        updating++;
        busySites.add(node.site());
        if (node.start(previous.updates().get(node.name()), now)) {
          deletions.add(Objects.requireNonNull(node.pod()));
        }
      } else if (broken.get() == Rule.ONE_NODE_PER_SITE) {
        waiting.put(node.name(), "another node of its site is unavailable");
      } else if (broken.get() == Rule.KEEP_A_WORKING_CONNECTOR) {
        waiting.putAll(reasons(select(connectors, other -> !other.isAvailable())));
      } else if (broken.get() == Rule.KEEP_A_MAJORITY) {
        waiting.putAll(unavailableAuthorities());
      }
    }
    return summarize(nextState(previous), deletions, waiting, observation);
  }

  private boolean permits(Rule rule, RolloutNode node) {
    boolean isFailedConnector = node.isConnector() && !node.is(PENDING);
    return switch (rule) {
      // No canary can pass without a connector.
      case CANARIES_FIRST ->
          canaryPassed
              || canaries.contains(node)
              || (isFailedConnector && connectors.stream().allMatch(RolloutNode::isDown));
      case STOP_AFTER_FAILURES -> !isHalted || isFailedConnector || node.is(NEEDS_REPAIR);
      case UPDATE_CONNECTORS_ALONE ->
          isFailedConnector
              || (node.isConnector()
                  ? updating == 0
                  : connectors.stream().noneMatch(each -> each.is(UPDATING)));
      case MAX_UNAVAILABLE ->
          isFailedConnector
              || updating < Math.clamp(count(settings.maxUnavailable()), 1, MAX_PARALLEL);
      case KEEP_A_WORKING_CONNECTOR ->
          isFailedConnector
              || !connectors.contains(node)
              || connectors.stream().allMatch(other -> other == node || canTakeOver(other, node));
      case KEEP_A_MAJORITY -> !isAuthority(node) || keepsMajority(node);
      case ONE_NODE_PER_SITE ->
          node.isConnector()
              || (node.is(NEEDS_REPAIR) && node.isFailing())
              || !busySites.contains(node.site());
    };
  }

  private boolean keepsMajority(RolloutNode node) {
    var others = select(nodes, other -> other != node && isAuthority(other));
    if (node.is(NEEDS_REPAIR)) {
      return node.isFailing() || others.stream().noneMatch(other -> other.is(UPDATING));
    }
    if (node.is(BROKEN)) {
      // The node may recover by itself, which it would not with a broken release.
      return others.stream().noneMatch(other -> other.is(UPDATING, RELAPSED, FAILED));
    }
    boolean goesLast = node.name().equals(authorities.active()) && node.isAvailable();
    return others.size() == authorities.names().size() - 1
        && others.stream()
            .allMatch(other ->
                canTakeOver(other, node)
                    && !other.is(STARTING)
                    && !(goesLast && other.isOutdated()));
  }

  private boolean isAuthority(RolloutNode node) {
    return authorities.names().contains(node.name());
  }

  private Map<String, String> unavailableAuthorities() {
    var reasons = reasons(select(nodes, node -> isAuthority(node) && !node.isAvailable()));
    authorities.names().stream()
        .filter(name -> nodes.stream().noneMatch(node -> node.name().equals(name)))
        .forEach(name -> reasons.put(name, "its Node is missing"));
    return reasons;
  }

  /** Returns whether a connector is at least as healthy as the one that is to be replaced. */
  private static boolean canTakeOver(RolloutNode other, RolloutNode replaced) {
    return other.isAvailable() || (!replaced.isAvailable() && !other.isDown());
  }

  /**
   * Failed edges do not stop a proven release, so that a rollback reaches all other nodes. Rejected
   * settings do, because a new label can select settings that no canary has tried.
   */
  private boolean exceedsTolerance(List<RolloutNode> failed, RolloutState state) {
    return failed.stream().anyMatch(RolloutNode::isConnector)
        || select(failed, node -> !state.isProven() || node.hasRejectedSettings()).size()
            > count(settings.maxFailed());
  }

  /** Orders the candidates. A broken connector comes first, because no edge recovers without it. */
  private static int rank(RolloutNode node) {
    if (node.isConnector()) {
      return !node.is(PENDING) ? 0 : Objects.requireNonNull(node.pod()).isCloudPod() ? 5 : 4;
    }
    return node.is(NEEDS_REPAIR) ? 1 : node.isAvailable() ? 2 : 3;
  }

  /**
   * Chooses the canaries among the nodes that the release changes: the labeled ones, or else one
   * node. Returns the seconds for which they must remain healthy, or -1 if they are not all
   * updated.
   */
  private long observeCanaries(RolloutState previous, List<RolloutNode> candidates) {
    var agents = select(nodes, node -> !node.isConnector());
    var changed = select(agents, AgentRollingUpdate::isChanged);
    if (changed.stream().allMatch(node -> node.is(OFFLINE))) {
      if (agents.stream().anyMatch(node -> node.is(UPDATED))
          || (changed.isEmpty()
              && agents.stream()
                  .allMatch(
                      node -> previous.isInstalled() ? !node.isBetweenPods() : node.is(OFFLINE)))) {
        return 0; // The release changes nothing that a canary could test.
      }
    }
    if (settings.hasCanaryLabels()) {
      var labeled = select(agents, node -> settings.canary().matches(node.facts().labels()));
      if (labeled.isEmpty()) {
        return -1;
      }
      canaries.addAll(select(labeled, node -> isChanged(node) || node.isBetweenPods()));
    }
    if (canaries.isEmpty()) {
      canaries.addAll(select(changed, RolloutNode::isTrying));
    }
    if (canaries.isEmpty()) {
      candidates.stream().filter(node -> !node.isConnector()).findFirst().ifPresent(canaries::add);
    }
    var online = select(canaries, node -> !node.is(OFFLINE));
    return online.isEmpty() || !online.stream().allMatch(node -> node.is(UPDATED))
        ? -1
        : online.stream()
            .mapToLong(node ->
                Objects.requireNonNull(node.update()).since() + settings.canarySeconds() - now)
            .reduce(0, Math::max);
  }

  private RolloutState nextState(RolloutState previous) {
    var updated = in(UPDATED);
    boolean isProven =
        canaryPassed
            && !isHalted
            && updating == 0
            && updated.size() > in(BLOCKED, STARTING).size()
            && in(PENDING, BLOCKED).stream()
                .noneMatch(node -> node.isConnector() && node.isOutdated());
    var updates = new TreeMap<String, NodeUpdate>();
    for (var node : nodes) {
      var update = node.update();
      if (update != null) {
        updates.put(node.name(), update);
      }
    }
    updated.stream()
        .map(RolloutNode::name)
        .filter(updates::containsKey)
        .sorted(Comparator.comparingLong(name -> Objects.requireNonNull(updates.get(name)).since()))
        .limit(
            isProven
                ? updates.size()
                : canaryPassed ? Math.max(0, updates.size() - MAX_WATCHED) : 0)
        .toList()
        .forEach(updates::remove);
    return new RolloutState(
        previous.release(),
        isProven ? previous.release() : previous.proven(),
        canaryPassed,
        updates);
  }

  private Step summarize(
      RolloutState state, Set<AgentPod> deletions, Map<String, String> waiting, long observation) {
    var failed = in(FAILED);
    var offline = in(OFFLINE);
    int updated = in(UPDATED).size();
    var message =
        "%d of %d nodes updated, %d pending, %d offline"
                .formatted(
                    updated,
                    nodes.size(),
                    nodes.size() - updated - offline.size() - failed.size(),
                    offline.size())
            + (failed.isEmpty() ? "" : ", " + failed.size() + " failed");
    boolean isIdle = updating == 0 && observation <= 0;
    boolean lacksCanary =
        !canaryPassed
            && !in(PENDING, BROKEN, NEEDS_REPAIR).isEmpty()
            && (waiting.isEmpty() || (!canaries.isEmpty() && offline.containsAll(canaries)));
    var phase = RolloutPhase.UPDATING;
    if (exceedsTolerance(failed, state) || (isIdle && !failed.isEmpty())) {
      phase = RolloutPhase.STOPPED;
      message += "; the rollout stopped at " + list(reasons(failed));
    } else if (updating > 0) {
      message += "; updating " + list(reasons(in(UPDATING, RELAPSED)));
    } else if (observation > 0) {
      message += ", observing the canary for up to %d min".formatted(Math.ceilDiv(observation, 60));
    } else if (lacksCanary) {
      phase = RolloutPhase.STOPPED;
      var expected = canaries.isEmpty() && !settings.hasCanaryLabels() ? offline : canaries;
      message +=
          expected.isEmpty()
              ? "; the rollout is paused because no edge or cloud agent has the labels in"
                  + " rollout.canary: label a node"
              : "; the rollout is paused until a canary is online: " + list(expected);
    } else if (!waiting.isEmpty()) {
      message += "; waiting for " + list(waiting);
    } else {
      phase = RolloutPhase.COMPLETE;
      var later = select(offline, RolloutNode::isOutdated);
      message +=
          later.isEmpty()
              ? "; all pods are up to date"
              : "; the offline nodes are updated when they return: " + list(later);
    }
    var failures =
        select(nodes, node -> node.is(FAILED) || (!node.is(OFFLINE) && node.isFailing()));
    return new Step(state, deletions, message, phase, reasons(failures));
  }

  private static boolean isChanged(RolloutNode node) {
    return node.isOutdated() || node.update() != null;
  }

  private int count(String limit) {
    return RolloutSettings.count(limit, nodes.size());
  }

  private List<RolloutNode> in(State... states) {
    return select(nodes, node -> node.is(states));
  }

  private static List<RolloutNode> select(
      Collection<RolloutNode> nodes, Predicate<RolloutNode> filter) {
    return nodes.stream().filter(filter).toList();
  }

  private static SortedMap<String, String> reasons(List<RolloutNode> nodes) {
    var reasons = new TreeMap<String, String>();
    nodes.forEach(node -> reasons.put(node.name(), node.describe()));
    return reasons;
  }

  private static String list(Map<String, String> reasons) {
    return TextFormatting.abbreviate(
        reasons.entrySet().stream()
            .map(each -> each.getKey() + " (" + each.getValue() + ")")
            .toList(),
        MAX_LISTED_NODES);
  }

  private static String list(Collection<RolloutNode> nodes) {
    return TextFormatting.abbreviate(
        nodes.stream().map(RolloutNode::name).toList(), MAX_LISTED_NODES);
  }
}
