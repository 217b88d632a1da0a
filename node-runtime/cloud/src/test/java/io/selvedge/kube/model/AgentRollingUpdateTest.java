// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import io.selvedge.kube.model.AgentRollingUpdate.RolloutPhase;
import io.selvedge.kube.model.AgentRollingUpdate.Step;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.NodeRole;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the rolling update of a connector and four sites. The first letter of an edge's name is its
 * site. The state passes through its stored form between all rounds.
 */
class AgentRollingUpdateTest {
  private static final class Host {
    boolean online = true;
    String release = "old";
    Phase phase = Phase.RUNNING;
    String failure = "";
    NodeHealth health = NodeHealth.HEALTHY;
    int pods;
    Set<NodeRole> roles = Set.of(NodeRole.CONNECTOR);

    /** Whether Kubernetes still shows the last readiness of the pod. */
    boolean isCutOff;

    final Map<String, String> labels = new HashMap<>();
  }

  private final Map<String, Host> hosts = new TreeMap<>();
  private final ObjectNode settings = JsonNodeFactory.instance.objectNode();
  private final ObjectNode stored = JsonNodeFactory.instance.objectNode();
  private String release = "old";
  private long now;

  @BeforeEach
  void install() {
    List.of("a1", "a2", "b1", "b2", "c1", "d1", "hub").forEach(name -> hosts.put(name, new Host()));
    settings.put("maxUnavailable", 3).put("canarySeconds", 0);
    assertThat(round().message())
        .isEqualTo("7 of 7 nodes updated, 0 pending, 0 offline; all pods are up to date");
    release = "new";
  }

  @Test
  void updatesOneCanaryThenSitesInParallelThenTheConnector() {
    assertThat(waves()).containsExactly("a1", "a2 b1 c1", "b2 d1", "hub");
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
    assertThat(stored.path("updates").asText()).isEmpty();
  }

  @Test
  void updatesLabelledCanariesFirstAndObservesThem() {
    canaries("b1", "b2", "d1", "hub");
    settings.put("canarySeconds", 100).put("maxUnavailable", "100%");
    assertThat(waves()).containsExactly("b1 d1", "b2");
    now += 99;
    assertThat(waves()).isEmpty();
    assertThat(round().message())
        .isEqualTo(
            "3 of 7 nodes updated, 4 pending, 0 offline, observing the canary for up to 1 min");
    now++;
    assertThat(waves()).containsExactly("a1 c1", "a2", "hub");
  }

  @Test
  void skipsOfflineNodesAndUpdatesThemOnReturnEvenWithoutTheCanary() {
    canaries("a1", "d1");
    host("a1").online = false;
    host("a2").online = false;
    assertThat(waves()).containsExactly("d1", "b1 c1", "b2", "hub");
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
    assertThat(round().message())
        .isEqualTo(
            "5 of 7 nodes updated, 0 pending, 2 offline; the offline nodes are updated when they"
                + " return: a1, a2");
    host("d1").online = false;
    host("a2").online = true;
    assertThat(waves()).containsExactly("a2");
  }

  @Test
  void aNodeThatNeverStartedIsPendingUntilItsNewPodWorks() {
    host("c1").online = false;
    host("c1").phase = Phase.WAITING;
    host("c1").health = NodeHealth.UNRESPONSIVE;
    assertThat(waves()).endsWith("hub");
    host("c1").online = true;
    assertThat(deletions()).isEqualTo("c1");
    start("c1").health = NodeHealth.UNRESPONSIVE;
    assertThat(round().message()).startsWith("6 of 7 nodes updated, 1 pending");
    host("c1").health = NodeHealth.HEALTHY;
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
  }

  @Test
  void aSiteThatRebootsDoesNotGetAReleaseThatFailedOnTheCanary() {
    canaries("c1");
    start(deletions()).phase = Phase.WAITING;
    host("c1").failure = "exited with code 1";
    for (var name : List.of("a1", "a2")) {
      host(name).phase = Phase.WAITING;
      host(name).health = NodeHealth.UNRESPONSIVE;
    }

    assertStopped("stopped at c1");
  }

  @Test
  void anEarlierRestartDoesNotFailAnUpdatedNode() {
    start(deletions());
    List.of(deletions().split(" ")).forEach(this::start);
    host("a1").failure = "exited with code 255";
    host("a1").health = NodeHealth.SYNCING;

    assertThat(round().phase()).isEqualTo(RolloutPhase.UPDATING);
  }

  @Test
  void aToleratedFailureIsReportedRightAfterTheLastUpdate() {
    settings.put("maxFailed", 1);
    start(deletions());
    List.of(deletions().split(" ")).forEach(this::start);
    settings.put("canarySeconds", 600);
    host("c1").phase = Phase.WAITING;
    host("c1").failure = "exited with code 1";

    assertThat(waves()).endsWith("hub");
    assertStopped("1 failed");
  }

  @Test
  void anOfflineNodeDoesNotBlockAChangeOfOnlyTheConnector() {
    host("a1").online = false;
    List.of("a2", "b1", "b2", "c1", "d1").forEach(name -> host(name).release = "new");
    assertThat(waves()).containsExactly("hub");
  }

  @Test
  void pausesWhileTheCanaryGroupIsEmptyOrOffline() {
    canaries();
    assertStopped("no edge or cloud agent has the labels");
    canaries("c1");
    host("c1").online = false;
    assertStopped(
        "0 of 7 nodes updated, 6 pending, 1 offline; the rollout is paused until a canary is"
            + " online: c1");
    host("c1").online = true;
    assertThat(waves()).startsWith("c1").endsWith("hub");
  }

  @Test
  void theConnectorWaitsUntilAnEdgeCanTestTheRelease() {
    hosts.forEach((name, host) -> host.online = name.equals("hub"));
    assertStopped("paused until a canary is online: a1, a2, b1 and 3 more");
  }

  @Test
  void stopsAtACrashingCanaryAndRollsItBack() {
    canaries("c1");
    settings.put("maxFailed", 5);
    assertThat(deletions()).isEqualTo("c1");
    start("c1").phase = Phase.WAITING;
    host("c1").failure = "exited with code 1";
    host("c1").health = NodeHealth.UNRESPONSIVE;
    assertStopped(
        "6 pending, 0 offline, 1 failed; the rollout stopped at c1 (pod c1-1: exited with code 1)");
    release = "old";
    assertThat(deletions()).isEqualTo("c1");
    assertThat(round().phase()).isEqualTo(RolloutPhase.UPDATING);
    start("c1");
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
  }

  @Test
  void aNodeThatGoesOfflineAfterItsUpdateBeganFailsButDoesNotBlockTheRollback() {
    start(deletions());
    assertThat(deletions()).isEqualTo("a2 b1 c1");
    start("a2");
    start("b1");
    host("c1").online = false;
    assertStopped("c1 (it went offline after its update began)");
    release = "old";
    assertThat(waves()).containsExactly("a1 b1", "a2");
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
  }

  @Test
  void doesNotDeleteThePodOfANodeThatWasCutOffAMomentAgo() {
    assertThat(round().state().updates()).containsOnlyKeys("a1");
    host("a1").health = NodeHealth.UNRESPONSIVE;
    host("a1").isCutOff = true;
    assertThat(waves()).containsExactly("a2", "b1 c1 d1", "b2", "hub");
    assertThat(round().phase()).isEqualTo(RolloutPhase.UPDATING);
    assertThat(round().message())
        .endsWith("1 pending, 0 offline; waiting for a1 (its agent does not respond)");
    host("a1").online = false;
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
  }

  @Test
  void haltsWhenAnUpdatedNodeBecomesUnhealthyAndResumesWhenItRecovers() {
    start(deletions());
    List.of(deletions().split(" ")).forEach(this::start);
    host("a1").health = NodeHealth.DEGRADED;
    assertThat(waves()).isEmpty();
    assertThat(round().phase()).isEqualTo(RolloutPhase.UPDATING);
    now += 241;
    assertStopped("a1 (it is not healthy)");
    host("a1").health = NodeHealth.HEALTHY;
    assertThat(waves()).containsExactly("b2 d1", "hub");
  }

  @Test
  void anUpdatedNodeMayGoOfflineOnlyIfThatIsExpected() {
    start(deletions());
    List.of(deletions().split(" ")).forEach(this::start);
    host("a1").online = false;
    assertStopped("a1 (it went offline");
    host("a1").labels.put("selvedge.io/expected-offline", "true");
    assertThat(waves()).containsExactly("b2 d1", "hub");
  }

  @Test
  void continuesPastToleratedFailuresAndStillReportsThem() {
    settings.put("maxFailed", 1);
    start(deletions());
    List.of(deletions().split(" ")).forEach(this::start);
    host("c1").health = NodeHealth.DEGRADED;
    assertThat(waves()).containsExactly("b2 d1");
    now += 241;
    assertThat(waves()).containsExactly("hub");
    assertStopped("6 of 7 nodes updated, 0 pending, 0 offline, 1 failed");
  }

  @Test
  void aNodeThatWasAlreadyUnhealthyIsUpdatedLastAndDoesNotFail() {
    host("a1").health = NodeHealth.DEGRADED;
    start(deletions());
    assertThat(deletions()).isEqualTo("b1 c1 d1");
    List.of("b1", "c1", "d1").forEach(this::start);
    assertThat(deletions()).isEqualTo("a1 b2");
    start("a1").health = NodeHealth.DEGRADED;
    start("b2");
    assertThat(waves()).containsExactly("hub");
    assertThat(round().phase()).isEqualTo(RolloutPhase.COMPLETE);
  }

  @Test
  void aRollbackRepairsTheConnectorFirstAndThenOneNodeOfEachSite() {
    for (var wave = deletions(); !wave.equals("hub"); wave = deletions()) {
      List.of(wave.split(" ")).forEach(this::start);
    }
    start("hub");
    hosts.values().forEach(host -> host.health = NodeHealth.UNRESPONSIVE);
    host("hub").health = NodeHealth.DEGRADED;
    assertThat(waves()).isEmpty();
    release = "old";
    assertThat(waves()).containsExactly("hub", "a1 b1 c1", "a2 b2 d1");
  }

  @Test
  void aRollbackReplacesACrashingPodAlthoughItsNeighborIsUnavailable() {
    crash(deletions());
    host("a1").release = "new";
    host("a2").phase = Phase.WAITING;
    assertStopped("a1");
    release = "old";
    assertThat(deletions()).isEqualTo("a1");
  }

  @Test
  void aRestartingConnectorWaitsForTheCanaryAndStopsTheRolloutIfItThenFails() {
    settings.put("maxFailed", 5);
    hosts.put("hub2", new Host());
    crash("hub2");
    assertThat(deletions()).isEqualTo("a1");
    start("a1");
    assertThat(deletions()).isEqualTo("hub2");
    start("hub2");
    crash("hub2");
    assertStopped("the rollout stopped at hub2");
  }

  @Test
  void aWorkingConnectorWaitsForAnOfflineOneUnlessThatIsDrained() {
    hosts.put("hub2", new Host());
    host("hub2").online = false;
    assertThat(waves()).endsWith("b2 d1");
    assertThat(round().message()).endsWith("waiting for hub2 (it is offline)");
    host("hub2").roles = Set.of(NodeRole.CONNECTOR, NodeRole.DRAINING);
    assertThat(waves()).containsExactly("hub");
  }

  @Test
  void aConnectorIsNotReplacedIfTheOtherOneFailsAfterTheDecision() {
    hosts.put("hub2", new Host());
    List.of("a1", "a2", "b1", "b2", "c1", "d1").forEach(name -> host(name).release = "new");
    assertThat(round().state().updates()).containsOnlyKeys("hub2");
    host("hub").health = NodeHealth.SYNCING;
    assertThat(deletions()).isEmpty();
  }

  @Test
  void theOnlyConnectorIsRepairedBeforeTheCanaryThatNeedsIt() {
    crash("hub");
    assertThat(deletions()).isEqualTo("hub");
  }

  @Test
  void aCanaryThatReturnsToItsPreviousSettingsStopsTheRolloutAtOnce() {
    host("a1").health = NodeHealth.DEGRADED;
    canaries("a1");
    start(deletions()).health = NodeHealth.REVERTED;
    assertStopped("a1 (it has returned to its previous settings)");
  }

  @Test
  void settingsThatNewLabelsSelectStopAProvenReleaseUntilTheLabelIsRemoved() {
    release = "old";
    settings.put("maxUnavailable", 1);
    List.of("a1", "b1", "c1").forEach(name -> host(name).release = "unlabeled");
    start(deletions()).health = NodeHealth.REVERTED;
    assertStopped("a1 (it has returned to its previous settings)");

    host("a1").release = "labeled";
    assertThat(waves()).containsExactly("a1", "b1", "c1");
  }

  @Test
  void aReleaseDoesNotPassWhileTheOnlyEdgeIsBetweenPods() {
    hosts.keySet().retainAll(Set.of("a1", "hub"));
    host("a1").phase = Phase.DELETED;
    assertThat(deletions()).isEmpty();
    assertThat(round().state().canaryPassed()).isFalse();

    start("a1").release = "old";
    assertThat(waves()).containsExactly("a1", "hub");
  }

  @Test
  void aReleaseIsNotProvenWhileAnOutdatedConnectorSynchronizes() {
    host("hub").health = NodeHealth.SYNCING;
    assertThat(waves()).isNotEmpty().doesNotContain("hub");
    assertThat(round().state().proven()).isEqualTo("old");
  }

  @Test
  void anUnlabeledNodeIsTheCanaryIfTheReleaseChangesNoLabeledOne() {
    canaries("a1");
    host("a1").release = "new";
    assertThat(waves()).containsExactly("a2", "b1 c1 d1", "b2", "hub");
  }

  @Test
  void theFirstInstallationPassesOnlyWhenAnEdgeWorks() {
    stored.removeAll();
    release = "old";
    List.of("a1", "a2", "b1", "b2", "c1", "d1").forEach(this::crash);
    assertThat(round().state().canaryPassed()).isFalse();
    assertThat(round().failures()).hasSize(6);
    start("c1");
    assertThat(round().state().canaryPassed()).isTrue();
  }

  @Test
  void theStateOfALargeFleetFitsIntoAConfigMap() {
    for (int edge = 0; edge < 10_000; edge++) {
      hosts.put((char) (0x4e00 + edge / 2) + "-" + edge, new Host());
    }
    settings.put("maxUnavailable", "100%");
    for (var wave = deletions(); !wave.isEmpty(); wave = deletions()) {
      List.of(wave.split(" ")).forEach(this::start);
      assertThat(stored.path("updates").asText().lines().count()).isLessThanOrEqualTo(2_000);
    }
    assertThat(round().message()).startsWith("10007 of 10007 nodes updated");
  }

  private void assertStopped(String message) {
    assertThat(deletions()).isEmpty();
    assertThat(round().message()).contains(message);
    assertThat(round().phase()).isEqualTo(RolloutPhase.STOPPED);
  }

  private void canaries(String... names) {
    settings.putObject("canary").put("ring", "first");
    List.of(names).forEach(name -> host(name).labels.put("ring", "first"));
  }

  /** Lets all new pods become healthy, and returns the groups of nodes that were down together. */
  private List<String> waves() {
    var waves = new ArrayList<String>();
    for (var wave = deletions(); !wave.isEmpty(); wave = deletions()) {
      waves.add(wave);
      List.of(wave.split(" ")).forEach(this::start);
    }
    return waves;
  }

  /** Runs enough rounds for all possible deletions, and returns their nodes. */
  private String deletions() {
    var names = new ArrayList<String>();
    for (int i = 0; i < 4; i++) {
      for (var pod : round().deletions()) {
        host(pod.node()).phase = Phase.DELETED;
        names.add(pod.node());
      }
    }
    return String.join(" ", names.stream().sorted().toList());
  }

  private Host start(String name) {
    var host = host(name);
    host.pods++;
    host.release = release;
    host.phase = Phase.RUNNING;
    host.failure = "";
    host.health = NodeHealth.HEALTHY;
    return host;
  }

  private void crash(String name) {
    host(name).phase = Phase.WAITING;
    host(name).failure = "exited with code 1";
    host(name).health = NodeHealth.UNRESPONSIVE;
  }

  private Host host(String name) {
    return Objects.requireNonNull(hosts.get(name));
  }

  private Step round() {
    var nodes = new HashMap<String, NodeFacts>();
    var pods = new ArrayList<AgentPod>();
    hosts.forEach((name, host) -> {
      boolean edge = !name.startsWith("hub");
      var uid = name + "-" + host.pods;
      nodes.put(
          name,
          new NodeFacts(
              name,
              name,
              edge ? Set.of(NodeRole.EDGE) : host.roles,
              host.online,
              name.substring(0, 1),
              host.labels,
              new TreeMap<>(),
              List.of(),
              "",
              null));
      pods.add(
          new AgentPod(
              uid,
              uid,
              name,
              edge
                  ? PodTemplates.EDGE
                  : name.equals("hub") ? PodTemplates.CLOUD : PodTemplates.CONNECTOR,
              host.release,
              List.of(),
              false,
              host.phase,
              host.phase == Phase.RUNNING && (host.health == NodeHealth.HEALTHY || host.isCutOff),
              host.failure,
              0));
    });
    var step =
        new AgentRollingUpdate(
                nodes,
                pods,
                pod -> !pod.hash().equals(release),
                name -> host(name).health,
                AgentRollingUpdate.Authorities.SINGLE,
                RolloutSettings.of(settings),
                now)
            .nextStep(RolloutState.read(stored), release);
    step.state().writeTo(stored);
    return step;
  }
}
