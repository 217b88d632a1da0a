// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.RolloutSettings;
import io.selvedge.kube.model.RolloutState;
import io.selvedge.model.NodeRole;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the operator's {@link AgentRollingUpdate} in virtual time. The kubelets are a model, in
 * which a node takes 20 to 60 seconds from the deletion of its pod until it is healthy. Real
 * kubelets took about 40 seconds.
 */
final class SimulatedRollout {
  private static final String CONNECTOR = "connector";
  private static final int MAX_PAUSE_SECONDS = 60;

  /**
   * The outcome of a rollout.
   *
   * @param missed the reachable nodes that were not updated
   */
  record Result(long seconds, int mostAtOnce, long mostOfOneSite, long missed, String message) {
    boolean isCorrect() {
      return missed == 0 && mostOfOneSite <= 1;
    }

    String text() {
      return "%d s, at most %d nodes at once and %d of one site; %s"
          .formatted(seconds, mostAtOnce, mostOfOneSite, message);
    }
  }

  private final Map<String, NodeFacts> nodes = new HashMap<>();
  private final Map<String, AgentPod> pods = new HashMap<>();
  private final Map<String, Integer> durations = new HashMap<>();

  /** The time at which each node that is down has a healthy pod again. */
  private final Map<String, Long> down = new HashMap<>();

  SimulatedRollout(int edges, int sites, double offlineShare, long seed) {
    var random = new Random(seed);
    var online = new ArrayList<Boolean>();
    IntStream.range(0, sites).forEach(site -> online.add(site >= Math.round(sites * offlineShare)));
    Collections.shuffle(online, random);
    add(CONNECTOR, "", true, random);
    for (int edge = 0; edge < edges; edge++) {
      add("edge" + edge, "site" + edge % sites, online.get(edge % sites), random);
    }
  }

  private void add(String name, String site, boolean online, Random random) {
    nodes.put(
        name,
        new NodeFacts(
            name,
            name,
            Set.of(name.equals(CONNECTOR) ? NodeRole.CONNECTOR : NodeRole.EDGE),
            online,
            site,
            Map.of(),
            new TreeMap<>(),
            List.of(),
            "",
            null));
    durations.put(name, random.nextInt(20, 61));
    setPod(name, "old", Phase.RUNNING);
  }

  private void setPod(String node, String release, Phase phase) {
    var component = node.equals(CONNECTOR) ? "cloud" : "edge";
    pods.put(
        node,
        new AgentPod(
            node,
            node + release,
            node,
            component,
            release,
            List.of(),
            false,
            phase,
            phase == Phase.RUNNING,
            "",
            0));
  }

  /** Runs a round one second after each change, and otherwise with the operator's backoff. */
  Result run(RolloutSettings settings) {
    var state = new RolloutState("old", "old", true, Map.of());
    int mostAtOnce = 0;
    long mostOfOneSite = 0;
    long pause = 1;
    long now = 0;
    while (true) {
      var step =
          new AgentRollingUpdate(
                  nodes,
                  List.copyOf(pods.values()),
                  pod -> !pod.hash().equals("new"),
                  node -> down.containsKey(node) ? NodeHealth.UNRESPONSIVE : NodeHealth.HEALTHY,
                  AgentRollingUpdate.Authorities.SINGLE,
                  settings,
                  now)
              .nextStep(state, "new");
      for (var pod : step.deletions()) {
        setPod(pod.node(), pod.hash(), Phase.DELETED);
        down.put(pod.node(), now + Objects.requireNonNull(durations.get(pod.node())));
      }
      mostAtOnce = Math.max(mostAtOnce, down.size());
      var bySite =
          down.keySet().stream()
              .collect(Collectors.groupingBy(node -> node(node).site(), Collectors.counting()));
      mostOfOneSite = bySite.values().stream().reduce(mostOfOneSite, Math::max);
      if (step.phase() != RolloutPhase.UPDATING || now > 3_600L * nodes.size()) {
        long missed =
            pods.values().stream()
                .filter(pod -> node(pod.node()).kubeletReachable() && !pod.hash().equals("new"))
                .count();
        return new Result(now, mostAtOnce, mostOfOneSite, missed, step.message());
      }
      pause =
          step.state().equals(state) && step.deletions().isEmpty()
              ? Math.min(2 * pause, MAX_PAUSE_SECONDS)
              : 1;
      state = step.state();
      now = down.values().stream().map(time -> time + 1).reduce(now + pause, Math::min);
      for (var node : List.copyOf(down.keySet())) {
        if (Objects.requireNonNull(down.get(node)) < now) {
          down.remove(node);
          setPod(node, "new", Phase.RUNNING);
        }
      }
    }
  }

  private NodeFacts node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }
}
