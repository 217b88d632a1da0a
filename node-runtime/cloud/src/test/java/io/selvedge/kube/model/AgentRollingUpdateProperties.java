// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.model.FakeFleet.Host;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests the invariants of the rolling update on generated fleets, settings and faults. The operator
 * restarts before every round, and often stops in the middle of its writes.
 */
class AgentRollingUpdateProperties {
  private static final int ROUNDS = 80;
  private static final int SETTLING_ROUNDS = 600;

  private FakeFleet fleet = new FakeFleet();
  private Random random = new Random(0);
  private boolean hasCanaryLabels;

  @Property(tries = 60)
  void goodReleaseReachesEveryReachableNode(@ForAll long seed) throws IOException {
    install(seed);
    fleet.release("new");
    runWithFaults(() -> {});
    // An edge that goes offline during its update stops the rollout until it returns.
    fleet.hosts.values().forEach(host -> host.isOnline |= hasReceived(host, "new"));
    settle("new");
  }

  @Property(tries = 60)
  void brokenReleaseReachesOnlyCanariesAndIsRolledBack(@ForAll long seed) throws IOException {
    install(seed);
    fleet.crashes = host -> host.image().equals("new");
    fleet.release("new");
    runWithFaults(() -> assertThat(hasPassed()).as(this::describe).isFalse());
    assertThat(fleet.state().path("proven").asText()).startsWith("old");
    fleet.release("old");
    runWithFaults(() -> {});
    settle("old");
  }

  @Property(tries = 60)
  void releaseThatBreaksConnectorsLeavesOneWorking(@ForAll long seed) throws IOException {
    install(seed);
    fleet.crashes = host -> host.isConnector() && host.image().equals("new");
    fleet.release("new");
    runWithFaults(() -> {});
    upgrade(random.nextBoolean() ? "old" : "fixed");
    fleet.hosts.values().forEach(host -> host.isOnline = true);
    settle(fleet.workloads.path("image").asText());
  }

  @Property(tries = 60)
  void correctedReleaseRepairsTheNodesThatFailed(@ForAll long seed) throws IOException {
    install(seed);
    fleet.crashes = host -> host.image().equals("new") && (host.name.hashCode() + seed) % 3 == 0;
    fleet.release("new");
    runWithFaults(() -> {});
    upgrade("fixed");
    runWithFaults(() -> {});
    fleet.hosts.values().forEach(host -> host.isOnline = true);
    settle("fixed");
  }

  private void install(long seed) throws IOException {
    random = new Random(seed);
    fleet = new FakeFleet();
    fleet.workloads.put("edges", random.nextBoolean() ? "DaemonSet" : "Pods");
    var rollout =
        fleet
            .workloads
            .putObject("rollout")
            .put("maxUnavailable", pick(List.of("1", "3", "10%", "100%")))
            .put("maxFailed", pick(List.of("0", "1", "100%")))
            .put("canarySeconds", pick(List.of(0, 30, 120)));
    hasCanaryLabels = random.nextBoolean();
    if (hasCanaryLabels) {
      rollout.putObject("canary").put("ring", "first");
    }
    fleet.add("cloud", PodTemplates.CLOUD, "");
    for (int i = random.nextInt(3); i > 0; i--) {
      fleet.add("connector" + i, PodTemplates.CONNECTOR, "");
    }
    addEdge().labels.put("ring", "first");
    for (int i = random.nextInt(7); i > 0; i--) {
      addEdge().labels.put("ring", pick(List.of("first", "second", "second")));
    }
    fleet.release("old");
    settle("old");
  }

  /**
   * Waits for the operator's pod first, because only a running operator can hold a release back.
   */
  private void upgrade(String image) {
    var cloud = fleet.host("cloud");
    cloud.isOnline = true;
    while (!hasPod(cloud)) {
      fleet.advance(cloud);
    }
    fleet.release(image);
  }

  private Host addEdge() {
    return fleet.add("edge" + fleet.hosts.size(), PodTemplates.EDGE, "site" + random.nextInt(5));
  }

  private void runWithFaults(Runnable check) throws IOException {
    for (int round = 0; round < ROUNDS; round++) {
      var host = pick(List.copyOf(fleet.hosts.values()));
      switch (random.nextInt(30)) {
        case 0 -> host.isOnline = false;
        case 1, 2, 3, 4 -> host.isOnline = true;
        case 5 -> host.isRestarting = true;
        case 6, 7, 8, 9, 10 -> fleet.hosts.values().forEach(each -> each.isRestarting = false);
        case 11 -> addEdge();
        case 12, 13 -> {
          deletePod(host);
          // The pod's preStop hook gives the operator the time for one round.
          if (host.component.equals(PodTemplates.CLOUD)) {
            reconcile(Integer.MAX_VALUE);
          }
        }
        default -> {}
      }
      reconcile(random.nextInt(4) == 0 ? random.nextInt(3) : Integer.MAX_VALUE);
      advance(_ -> random.nextInt(3) > 0);
      check.run();
    }
  }

  /** Ends the faults except for offline edges, and expects the release on all other nodes. */
  private void settle(String image) throws IOException {
    for (var host : fleet.hosts.values()) {
      host.isRestarting = false;
      host.isOnline |= host.isConnector() || host.labels.containsValue("first");
    }
    Predicate<Host> isDone =
        host -> !host.isOnline || (host.isWorking() && host.image().equals(image));
    for (int round = 0; round < SETTLING_ROUNDS; round++) {
      advance(_ -> true);
      reconcile(Integer.MAX_VALUE);
      if (fleet.hosts.values().stream().allMatch(isDone)
          && fleet.state().path("phase").asText().equals("COMPLETE")) {
        return;
      }
    }
    throw new AssertionError("the rollout has not finished: " + describe());
  }

  private void deletePod(Host host) {
    if (!host.image().isEmpty()) {
      fleet.delete(host, AgentPod.of(host.pods.getFirst()).uid());
    }
  }

  private void reconcile(int maxWrites) throws IOException {
    var working = connectors(Host::isWorking);
    var failed = connectors(host -> fleet.crashes.test(host) && hasCrashed(host));
    var before = fleet.hosts.values().stream().filter(Host::isWorking).toList();
    var image = fleet.workloads.path("image").asText();
    var served = connectors(AgentRollingUpdateProperties::hasPod);
    fleet.plan().stream().limit(maxWrites).forEach(fleet::write);

    if (!hasPassed() && !connectors(AgentRollingUpdateProperties::hasPod).equals(served)) {
      assertThat(working).as(this::describe).isEmpty();
    }

    var replaced = before.stream().filter(host -> !host.isWorking()).toList();
    if (replaced.stream().anyMatch(Host::isConnector)) {
      assertThat(working).as(this::describe).isEqualTo(connectors(_ -> true));
      assertThat(replaced).as(this::describe).hasSize(1);
    }
    if (failed.stream().anyMatch(host -> host.image().equals(image) && isWatched(host))) {
      assertThat(replaced).as(this::describe).isEmpty();
    }
    assertThat(replaced.stream().filter(host -> !host.isConnector()).map(host -> host.site))
        .as(this::describe)
        .doesNotHaveDuplicates();
  }

  private void advance(Predicate<Host> acts) {
    fleet.now += 10;
    fleet.hosts.values().stream().filter(acts).forEach(fleet::advance);
    var image = fleet.workloads.path("image").asText();
    if (hasPassed()) {
      return;
    }
    var trying = fleet.hosts.values().stream().filter(host -> host.image().equals(image)).toList();
    // Only a failed connector may precede the canaries, and only if no connector was left.
    assertThat(trying).filteredOn(Host::isConnector).as(this::describe).allMatch(this::isWatched);
    var edges = trying.stream().filter(host -> !host.isConnector()).toList();
    if (hasCanaryLabels) {
      assertThat(edges).as(this::describe).allMatch(host -> host.labels.containsValue("first"));
    } else {
      assertThat(edges).as(this::describe).hasSizeLessThan(2);
    }
  }

  private boolean hasPassed() {
    var image = fleet.workloads.path("image").asText();
    var state = RolloutState.read(fleet.state());
    return image.equals("old") || (state.release().startsWith(image) && state.canaryPassed());
  }

  private static boolean hasPod(Host host) {
    return !host.image().isEmpty() && !KubeObjects.isTerminating(host.pods.getFirst());
  }

  private boolean hasReceived(Host host, String image) {
    return host.image().equals(image) || isWatched(host);
  }

  private boolean isWatched(Host host) {
    return RolloutState.read(fleet.state()).updates().containsKey(host.name);
  }

  private static boolean hasCrashed(Host host) {
    var pod = AgentPod.of(host.pods.getFirst());
    return host.isOnline && pod.phase() == AgentPod.Phase.WAITING && !pod.failure().isEmpty();
  }

  private List<Host> connectors(Predicate<Host> filter) {
    return fleet.hosts.values().stream().filter(Host::isConnector).filter(filter).toList();
  }

  private String describe() {
    var text = new StringBuilder(fleet.workloads + "\n");
    List.of("state", "release", "proven", "canaryPassed", "updates")
        .forEach(key -> text.append(key + ": " + fleet.state().path(key).asText() + "\n"));
    for (var host : fleet.hosts.values()) {
      var phases = host.pods.stream().map(pod -> AgentPod.of(pod).phase()).toList();
      text.append(
          "%s %s %s %s online=%s %s\n"
              .formatted(host.name, host.site, host.labels, host.image(), host.isOnline, phases));
    }
    return text.toString();
  }

  private <T> T pick(List<T> items) {
    return items.get(random.nextInt(items.size()));
  }
}
