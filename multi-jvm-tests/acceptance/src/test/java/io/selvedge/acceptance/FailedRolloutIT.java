// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.NodeStatusReply;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.testkit.FixtureResetExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests that neither a bad release nor a relabeled edge takes over a fleet on real kubelets. cloud1
 * and cloud3 are connectors, cloud2 runs the authority, edge1 is the canary, and the site of edge3
 * is offline. Requires root.
 *
 * <p>With {@code -Dlab.keep=true}, the lab remains after the run, and the next run reuses it.
 */
@Tag("kubernetes")
@Tag("alone")
@ResourceLock("large-lab")
@ExtendWith(FixtureResetExtension.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FailedRolloutIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final boolean KEEP = Boolean.getBoolean("lab.keep");
  private static final List<String> ONLINE =
      List.of("cloud1", "cloud2", "cloud3", "edge1", "edge2");
  private static final List<String> PODS = List.of("edge1-a", "edge2-a", "cloud1-a", "cloud2-a");
  private static final String EDGE_LABEL = "node-role.kubernetes.io/edge";

  /** Helm must end by itself long before its timeout. */
  private static final String HELM_UPGRADE =
      "helm upgrade selvedge deploy/chart -n selvedge --reuse-values --wait --timeout 15m ";

  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION = LabLifecycleManager.of("rollout", PROGRESS);

  @TempDir private static Path home;

  private record AgentPod(String name, String image) {}

  @BeforeAll
  static void up() {
    if (!KEEP || !SESSION.exists()) {
      SESSION.down();
      SESSION
          .withKubelets()
          .up(Path.of("src/test/resources/failed-rollout"), (_, _) -> List.of(), TIMEOUT);
      for (var node : ONLINE) {
        addCrashingImage(node, "selvedge-edge", "edge");
        addCrashingImage(node, "selvedge-edge", "connector");
      }
      addCrashingImage("cloud2", "selvedge-cloud", "cloud");
      eventually(() -> assertThat(lab().unhealthyNodes()).isEmpty());
      lab().cut(NetworkPartition.of("plant-c", null));
      sh(
          HELM_UPGRADE
              + "--set-json 'rollout={\"canary\": {\"selvedge.io/ring\": \"canary\"},"
              + " \"canarySeconds\": 10}'");
      sh("kubectl wait --for=condition=Ready=Unknown node/edge3 --timeout=3m");
    }
    sh("rm -rf %s/{*,.kube}".formatted(home));
    commands().createWorkstation();
    eventually(() -> assertThat(edgesHaveDirectTunnel()).isTrue());
  }

  @AfterAll
  static void down() {
    if (!KEEP) {
      SESSION.down();
    }
  }

  @Test
  @Order(1)
  void brokenEdgeImageReachesOnlyTheCanary() throws Exception {
    var before = images();
    try (var traffic = new FleetTraffic(lab(), PODS)) {
      helmUpgradeFails("--set agent.image.tag=crashing-edge");

      assertRolloutStoppedAt("edge1");
      assertThat(commands().selvedge("rollout", 1)).contains("this release is broken");
      assertThat(changedSince(before)).containsOnlyKeys("edge1");

      recreatePods("edge2", "cloud2");
      // The restarted operator reports again after its first round.
      eventually(() -> assertThat(sh("! kubectl selvedge doctor")).contains("rollout"));
      assertThat(changedSince(before)).containsOnlyKeys("edge1");
      assertRolloutStoppedAt("edge1");

      rollBackTo(before);
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  /** The image works on edges. The connector that never finishes its restart gets it first. */
  @Test
  @Order(2)
  void brokenConnectorImageSparesTheLastWorkingConnector() throws Exception {
    var before = images();
    var working = pod("cloud1");
    try (var traffic = new FleetTraffic(lab(), PODS)) {
      var restarting = restartAgentAndSuspendIt("cloud3");
      try {
        helmUpgradeFails("--set agent.image.tag=crashing-connector");
      } finally {
        ProcessRunner.run(List.of("kill", "-CONT", Long.toString(restarting)), "");
      }

      assertRolloutStoppedAt("cloud3");
      assertThat(commands().selvedge("rollout", 1))
          .contains("this release is broken", "selvedge rollback");
      assertThat(pod("cloud1")).isEqualTo(working);
      assertThat(changedSince(before))
          .containsKeys("edge1", "cloud3")
          .doesNotContainKeys("cloud1", "cloud2");

      rollBackTo(before);
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  @Test
  @Order(3)
  void upgradeFailsAsSoonAsTheAuthorityCrashes() throws Exception {
    var before = images();
    try (var traffic = new FleetTraffic(lab(), PODS)) {
      var start = Instant.now();
      assertThat(
              commands()
                  .selvedge("upgrade --set connector.image.tag=crashing-cloud --timeout 15m", 1))
          .contains("this release is broken", "selvedge rollback")
          .doesNotContain("same command again");
      assertThat(Duration.between(start, Instant.now())).isLessThan(TIMEOUT);

      rollBackTo(before);
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  @Test
  @Order(4)
  void canaryRevertsASettingThatDisconnectsIt() throws Exception {
    var before = images();
    var others = pods();
    others.remove("edge1");
    try (var traffic = new FleetTraffic(lab(), List.of("edge2-a", "cloud1-a", "cloud2-a"))) {
      // An uplink whose budget is exhausted is not used for tunnels.
      helmUpgradeFails(
          """
          --set-json 'nodeSettings=[{"nodeSelector": {"%s": ""},
            "settings": {"uplinks": [{"device": "eth0", "budget": 0}]}}]'\
          """
              .formatted(EDGE_LABEL));

      assertRolloutStoppedAt("edge1");
      assertThat(commands().selvedge("rollout", 1)).contains("previous settings");
      lab().netns("edge1-a").runOrThrow("ping", "-c1", "-w60", lab().podAddress("cloud2-a"));
      assertThat(pods()).containsAllEntriesOf(others);

      rollBackTo(before);
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  @Test
  @Order(5)
  void goodReleaseSucceedsWhileASiteIsOffline() throws Exception {
    var before = images();
    eventually(() -> assertThat(edgesHaveDirectTunnel()).isTrue());
    try (var traffic = new FleetTraffic(lab(), PODS)) {
      sh(HELM_UPGRADE + "--set image.tag=next");

      assertThat(pod("edge1").image()).endsWith(":next");
      assertThat(commands().selvedge("rollout")).contains("5 of 6 nodes updated", "edge3");
      assertThat(changedSince(before))
          .containsOnlyKeys(ONLINE)
          .allSatisfy((_, image) -> assertThat(image).endsWith(":next"));
      traffic.assertUninterrupted(PROGRESS);
    }
  }

  @Test
  @Order(6)
  void edgeWithoutItsRoleLabelGainsNothingUntilApproved() {
    sh(
        "kubectl create clusterrolebinding cloudcore --clusterrole=cluster-admin"
            + " --serviceaccount=kubeedge:cloudcore --dry-run=client -o yaml | kubectl apply -f -");
    var removeLabel = "kubectl label node edge2 " + EDGE_LABEL + "-";
    assertThat(sh("! " + removeLabel + " --as=system:serviceaccount:kubeedge:cloudcore 2>&1"))
        .contains("selvedge-node-labels");

    sh(removeLabel);
    var approve = "selvedge approve edge2 --role authority";
    eventually(() ->
        assertThat(sh("kubectl selvedge doctor || true"))
            .contains("the labels of node edge2 request the role authority", approve));
    await()
        .during(Duration.ofSeconds(10))
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(3))
        .failFast(() -> assertThat(grantedRoles("edge2")).isEqualTo("edge"))
        .until(() -> true);

    sh("kubectl " + approve);
    eventually(() -> assertThat(grantedRoles("edge2")).isEqualTo("cloud"));

    sh("kubectl label node edge2 " + EDGE_LABEL + "=");
    eventually(() -> assertThat(grantedRoles("edge2")).isEqualTo("edge"));
    awaitReady("edge2");
    lab().netns("edge2-a").runOrThrow("ping", "-c1", "-w120", lab().podAddress("cloud2-a"));
  }

  private static String grantedRoles(String node) {
    return sh(
        "kubectl selvedge get enrollments -o json | jq -j '.items[] | select(.name == \"%s\").live.roles | join(\",\")'"
            .formatted(node));
  }

  @Test
  @Order(7)
  void uninstallCleansTheHostsAfterAMistypedTag() {
    var before = pods();
    var start = Instant.now();
    assertThat(commands().selvedge("upgrade --tag nxet --timeout 60s", 1))
        .contains("cannot pull localhost/", "'helm upgrade' failed");
    assertThat(Duration.between(start, Instant.now())).isLessThan(Duration.ofSeconds(100));
    assertThat(pods()).isEqualTo(before);

    assertThat(commands().selvedge("uninstall --purge --yes")).contains("edge3");

    for (var node : ONLINE) {
      assertThat(lab().kubelet(node).runOnHost("nft list tables; ip link; ps -eo comm"))
          .as(node)
          .contains("kubelet")
          .doesNotContain("selvedge", "charon", "java");
      assertThat(lab().kubelet(node).runOnHost("find /etc /var/lib -path '*/selvedge/*.key'"))
          .as(node)
          .isEmpty();
    }
  }

  private static void helmUpgradeFails(String options) {
    var start = Instant.now();
    assertThat(sh("! " + HELM_UPGRADE + options + " 2>&1"))
        .contains("UPGRADE FAILED", "Fabric")
        .doesNotContain("deadline exceeded");
    PROGRESS.print(
        "FIGURE Helm failed after %d s"
            .formatted(Duration.between(start, Instant.now()).toSeconds()));
  }

  /** Asserts that Kubernetes and Selvedge's own commands all name the rollout and the node. */
  private static void assertRolloutStoppedAt(String node) {
    var stopped = "rollout.* stopped.*" + node;
    var conditions =
        "kubectl get fabric beijing -o jsonpath='{range .status.conditions[*]}{.type}={.status}"
            + " {.message}{\"\\n\"}{end}'";
    assertThat(sh(conditions))
        .contains("Ready=False", "Healthy=False")
        .containsPattern("Stalled=True .*" + stopped);
    assertThat(sh("! kubectl selvedge doctor")).containsPattern(stopped);
    eventually(() -> assertThat(sh("kubectl selvedge history")).containsPattern(stopped));
    eventually(() ->
        assertThat(
                sh(
                    "kubectl get events -A --field-selector"
                        + " type=Warning,involvedObject.kind=Fabric"))
            .containsPattern(stopped));
  }

  private static void rollBackTo(Map<String, String> images) {
    assertThat(commands().selvedge("rollback")).contains("5 of 6 nodes updated", "1 offline");
    assertThat(images()).isEqualTo(images);
    sh("kubectl wait --for=condition=Ready fabric/beijing --timeout=1m");
    sh("kubectl wait --for=condition=Healthy fabric/beijing --timeout=3m");
  }

  /** Deletes the agent pods of the nodes, and waits until their successors are ready. */
  private static void recreatePods(String... nodes) {
    Stream.of(nodes).forEach(node -> sh("kubectl -n selvedge delete pod " + pod(node).name()));
    Stream.of(nodes).forEach(FailedRolloutIT::awaitReady);
  }

  /** Makes a restart last until the returned process receives SIGCONT. */
  private static long restartAgentAndSuspendIt(String node) {
    var agent = lab().process(node);
    agent.kill();
    long pid = await().atMost(TIMEOUT).until(agent::pid, found -> found.isPresent()).orElseThrow();
    ProcessRunner.runOrThrow(List.of("kill", "-STOP", Long.toString(pid)), "");
    return pid;
  }

  private static void awaitReady(String node) {
    var ready =
        "kubectl -n selvedge get pods -l selvedge.io/placement -o"
            + " jsonpath={..containerStatuses[0].ready} --field-selector spec.nodeName=";
    eventually(() -> assertThat(sh(ready + node)).as(node).isEqualTo("true"));
  }

  private static Map<String, String> changedSince(Map<String, String> before) {
    var images = images();
    images.entrySet().removeAll(before.entrySet());
    return images;
  }

  /** Returns the agent image of each node. */
  private static Map<String, String> images() {
    var images = new TreeMap<String, String>();
    pods().forEach((node, pod) -> images.put(node, pod.image()));
    return images;
  }

  private static AgentPod pod(String node) {
    return pods().getOrDefault(node, new AgentPod("", ""));
  }

  private static Map<String, AgentPod> pods() {
    var pods = new TreeMap<String, AgentPod>();
    ProcessRunner.runOrThrow(
            lab()
                .shellCommand(
                    "kubectl -n selvedge get pods -l selvedge.io/placement --no-headers -o"
                        + " 'custom-columns=NODE:.spec.nodeName,POD:.metadata.name,IMAGE:.spec.containers[0].image'"),
            "")
        .lines()
        .map(line -> line.split(" +", -1))
        .filter(words -> !words[0].equals("<none>"))
        .forEach(words -> pods.put(words[0], new AgentPod(words[1], words[2])));
    return pods;
  }

  private static boolean edgesHaveDirectTunnel() {
    return Stream.ofNullable(lab().status("edge1"))
        .flatMap(status -> Stream.ofNullable(status.tunnel("edge2")))
        .anyMatch(NodeStatusReply.Tunnel::isDirect);
  }

  private static void addCrashingImage(String node, String image, String component) {
    var machine = LabUnderTest.checkout().resolve("multi-jvm-tests/kubernetes/machine");
    lab()
        .kubelet(node)
        .runOnHost(
            "%s crashing %s %s %s"
                .formatted(machine.toAbsolutePath(), lab().files(), image, component));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(assertion);
  }

  private static InstallCommandChecks commands() {
    return new InstallCommandChecks(SESSION, PROGRESS, home);
  }

  private static String sh(String line) {
    var result = ProcessRunner.run(lab().shellCommand("set -o pipefail; " + line), "");
    PROGRESS.print("%s%n%s%s".formatted(line, result.out(), result.err()));
    assertThat(result.code()).as("%s%n%s%s", line, result.out(), result.err()).isZero();
    return result.out();
  }

  private static Lab lab() {
    return SESSION.open();
  }
}
