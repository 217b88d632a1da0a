// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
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
 * Tests the paths between clusters while connectors and links fail. The member {@code west} has two
 * connectors, a cloud agent and an edge, and the member {@code east} is behind NAT. The cloud of
 * {@code west} uses Flannel by default; {@code -Dcloud=calico} selects Calico. No test may cause a
 * clear-text packet. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
@ResourceLock("large-lab")
class ClusterPathsIT {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(200);
  private static final Duration TIMEOUT = Duration.ofSeconds(45);
  private static final int ADDRESS_PORT = 9090;
  private static final String HQ = "hq-cloud";
  private static final String EAST = "east-cloud";
  private static final String AGENT = "west-agent";
  private static final String EDGE = "west-edge";
  private static final String WEB = "west-web";
  private static final List<String> WEST_CLOUD = List.of("west-cloud1", "west-cloud2", AGENT);
  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION = LabLifecycleManager.of("cpaths", PROGRESS);

  private static MultiClusterLab lab;

  @TempDir private static Path directory = Path.of("");

  @BeforeAll
  static void up() throws IOException {
    SESSION.down();
    lab = SESSION.upClusters(manifests(), START_TIMEOUT);
    lab.awaitHealthy(START_TIMEOUT);
    lab.members().forEach(member -> PROGRESS.print(lab.join(member, TIMEOUT)));
    var pods = new ArrayList<>(List.of(HQ, EAST, EDGE));
    pods.addAll(WEST_CLOUD);
    for (var pod : pods) {
      netns(pod)
          .start(
              directory.resolve(pod + ".log"),
              "socat",
              "TCP4-LISTEN:%d,reuseaddr,fork".formatted(ADDRESS_PORT),
              "SYSTEM:echo $SOCAT_PEERADDR");
    }
    export("web", WEB, "agent");
    export("stock", EAST, "cloud1");
    lab.awaitConnected(START_TIMEOUT);
  }

  @AfterAll
  static void down() {
    SESSION.down();
  }

  @AfterEach
  void sentNoClearText() {
    lab.host().healAll();
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  @Test
  @Order(1)
  void connectsOnlyAllowedPairsWithTheirOwnAddresses() {
    awaitTraffic("all nodes work", WEST_CLOUD);
    assertThat(delivers(HQ, AGENT)).as("an allowed pair").isTrue();
    assertDenied();
  }

  @Test
  @Order(2)
  void hostRelaysBetweenMembersThatCannotReachEachOther() {
    lab.host().cut(NetworkPartition.of("east", "west"));
    awaitTraffic("the members are separated", WEST_CLOUD);
    assertThat(cluster(EAST).requireStatus("cloud1").document().get("clusters"))
        .asString()
        .contains("state=relayed");
    assertDenied();
  }

  @Test
  @Order(3)
  void followsPodToAnotherNodeWithoutHost() throws IOException {
    lab.host().cut(NetworkPartition.of("hq", null));
    var client = new GlobalServiceClient(cluster(EAST), EAST);
    var clusterIp = client.awaitServedBy(globalName("web"), WEB);
    for (var node : List.of("edge1", "agent")) {
      cluster(WEB).reload().faultInjector().restart(WEB, node, true);
      export("web", WEB, node);
      client.awaitResponse(clusterIp, WEB);
    }
  }

  /** The first failure moves all traffic to cloud2, so the second failure affects all traffic. */
  @Test
  @Order(4)
  void failsOverBetweenConnectorsInBothDirections() {
    var west = lab.cluster("west");
    awaitTraffic("all nodes work", WEST_CLOUD);
    west.cut(NetworkPartition.of("cloud1", null));
    awaitTraffic("cloud1 is cut off", List.of(AGENT, "west-cloud2"));
    west.healAll();
    awaitTraffic("cloud1 is back", WEST_CLOUD);

    // Without its IKE daemon, the connector also stops forwarding.
    west.netns("cloud2").pids().stream()
        .flatMap(pid -> ProcessHandle.of(pid).stream())
        .forEach(ProcessHandle::destroyForcibly);
    awaitTraffic("cloud2 is killed", List.of(AGENT, "west-cloud1"));
    lab.host().cut(NetworkPartition.of("east", "west"));
    awaitTraffic("the host relays to cloud1", List.of(AGENT, "west-cloud1"));
  }

  /** Waits until all allowed pairs and the global Services work in both directions. */
  private static void awaitTraffic(String situation, List<String> westCloud) {
    var start = PROGRESS.elapsed();
    awaitConnected(situation, EAST, EDGE);
    for (var pod : westCloud) {
      awaitConnected(situation, EAST, pod);
      awaitConnected(situation, HQ, pod);
    }
    for (var pod : List.of(EAST, HQ)) {
      new GlobalServiceClient(cluster(pod), pod).awaitServedBy(globalName("web"), WEB);
    }
    new GlobalServiceClient(cluster(EDGE), EDGE).awaitServedBy(globalName("stock"), EAST);
    PROGRESS.print(
        "FIGURE %s: all traffic was verified after %d ms"
            .formatted(situation, PROGRESS.elapsed().minus(start).toMillis()));
  }

  private static void awaitConnected(String situation, String one, String other) {
    for (var pair : List.of(List.of(one, other), List.of(other, one))) {
      var from = pair.getFirst();
      var to = pair.getLast();
      var source = address(from);
      var tester = new ServiceConnectionTester(netns(from), address(to), ADDRESS_PORT);
      if (!Await.until(TIMEOUT, () -> source.equals(tester.once()))) {
        assertThat(tester.once())
            .as("the address of %s as seen by %s when %s", from, to, situation)
            .isEqualTo(source);
      }
    }
  }

  private static void assertDenied() {
    for (var other : List.of(EAST, EDGE)) {
      assertThat(delivers(HQ, other)).as("to %s", other).isFalse();
      assertThat(delivers(other, HQ)).as("from %s", other).isFalse();
    }
  }

  /** Returns whether a ping arrives at a pod, even if the reply is dropped. */
  private static boolean delivers(String from, String to) {
    return MultiClusterIT.delivers(netns(from), address(from), netns(to), address(to));
  }

  /** Declares a global Service whose only endpoint is a pod at its current address. */
  private static void export(String service, String pod, String node) throws IOException {
    var manifests =
        """
        apiVersion: v1
        kind: Service
        metadata:
          name: %1$s
          namespace: default
          labels: { fabedge.io/global-service: "true" }
        spec: { clusterIP: 10.96.0.80, ports: [{ name: web, port: 80, targetPort: 8080 }] }
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata:
          name: %1$s-1
          namespace: default
          labels: { kubernetes.io/service-name: %1$s }
        addressType: IPv4
        ports: [{ name: web, port: 8080 }]
        endpoints: [{ addresses: [%2$s], nodeName: %3$s, targetRef: { kind: Pod, name: %4$s } }]
        """
            .formatted(service, address(pod), node, pod);
    cluster(pod).applyManifests(Files.writeString(directory.resolve(service + ".yaml"), manifests));
  }

  /** Copies the lab's manifests, with those of the selected CNI plugin. */
  private static Path manifests() throws IOException {
    var source =
        LabUnderTest.checkout()
            .resolve("multi-jvm-tests/acceptance/src/test/resources/cluster-paths");
    var copy = Files.createTempDirectory(directory, "manifests").resolve("lab");
    try (var files = Files.walk(source)) {
      for (var file : files.toList()) {
        Files.copy(file, copy.resolve(source.relativize(file)));
      }
    }
    var cloud = "west-" + System.getProperty("cloud", "flannel");
    Files.copy(source.resolve(cloud + "/fabric.yaml"), copy.resolve("west/fabric.yaml"));
    return copy;
  }

  private static String globalName(String service) {
    return service + ".default.svc.global";
  }

  private static Lab cluster(String pod) {
    return lab.cluster(pod.substring(0, pod.indexOf('-')));
  }

  private static Netns netns(String pod) {
    return cluster(pod).netns(pod);
  }

  private static String address(String pod) {
    return cluster(pod).podAddress(pod);
  }
}
