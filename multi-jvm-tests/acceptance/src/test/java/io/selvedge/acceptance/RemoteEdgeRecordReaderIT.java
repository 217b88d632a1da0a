// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.ExampleClusters.PROGRESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.testkit.SharedFixture;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the direct tunnel between two edges of different clusters. Both edges are behind NAT, and
 * have the same name, and their clusters use the same fabric addresses. No test may cause a
 * clear-text packet. Requires root.
 *
 * <p>The last test revokes an edge, so this class must be the last one that uses the shared lab.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@SharesFixture("example-clusters")
@ResourceLock("large-lab")
class RemoteEdgeRecordReaderIT {
  @RegisterExtension static final SharedFixture<ExampleClusters> FIXTURE = ExampleClusters.shared();

  private static final Duration START_TIMEOUT = Duration.ofSeconds(150);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String HOST = "beijing";
  private static final String MEMBER = "shanghai";
  private static final List<String> CLUSTERS = List.of(HOST, MEMBER);
  private static final String EDGE = "edge1";
  private static final String CONNECTOR = "cloud1";
  private static final String MEMBER_GATEWAY = "10.245.1.1";
  private static final String COMMUNITY =
      """
      apiVersion: fabedge.io/v1alpha1
      kind: Community
      metadata: { name: stores }
      spec: { members: [beijing.edge1, shanghai.%s] }
      """;

  /** A global Service with a NodePort, which other clusters must not reach. */
  private static final String SERVICE =
      """
      apiVersion: v1
      kind: Service
      metadata: { name: till, labels: { fabedge.io/global-service: "true" } }
      spec:
        type: NodePort
        clusterIP: 10.96.0.80
        ports: [{ name: web, port: 80, targetPort: 8080, nodePort: 30080 }]
      ---
      apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: { name: till-1, labels: { kubernetes.io/service-name: till } }
      addressType: IPv4
      ports: [{ name: web, port: 8080 }]
      endpoints: [{ addresses: [10.245.1.2], nodeName: edge1, targetRef: { kind: Pod, name: sh-edge } }]
      """;

  private static final String POLICY =
      """
      apiVersion: networking.k8s.io/v1
      kind: NetworkPolicy
      metadata: { name: from-block, namespace: default }
      spec:
        podSelector: {}
        ingress: [{ from: [{ ipBlock: { cidr: %s } }] }]
      """;

  private static MultiClusterLab lab;

  @TempDir private Path directory = Path.of("");

  /** Leaves only the Community of the two edges, so that the tunnel depends on no other one. */
  @BeforeAll
  static void up() {
    FIXTURE.discardAfterClass();
    lab = FIXTURE.get().lab();
    assertThat(fabricAddresses(HOST)).hasSameElementsAs(fabricAddresses(MEMBER));
    lab.host().applyManifest("communities.yaml", COMMUNITY.formatted(EDGE));
    lab.cluster(MEMBER).applyManifest("till.yaml", SERVICE);
    FIXTURE.get().connect();
  }

  /** Returns the addresses of both nodes, which are assigned in the order of admission. */
  private static List<String> fabricAddresses(String cluster) {
    return Stream.of(CONNECTOR, EDGE)
        .map(node -> lab.cluster(cluster).requireStatus(node).fabricAddress())
        .toList();
  }

  @AfterEach
  void sentNoClearText() {
    lab.host().healAll();
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  @Test
  @Order(1)
  void takesOverFromTheRelayWithoutLoss() {
    awaitPath("relay", "NAT mapping is not known");
    assertThat(packetsThroughConnectors()).as("on the relay").isGreaterThanOrEqualTo(40);
    assertNothingLost("the takeover", RemoteEdgeRecordReaderIT::connectDirectly);
    assertThat(packetsThroughConnectors()).as("on the direct path").isZero();
  }

  @Test
  @Order(2)
  void diagnosticsShowTheDirectPath() {
    connectDirectly();
    await(
        "the cloud node lists the tunnel",
        () -> lab.selvedge(HOST, "status").matches("(?s).*edge1 +shanghai.edge1 +direct.*"));
    assertThat(lab.selvedge(HOST, "why-not", "--explain", EDGE, "shanghai.edge1"))
        .contains("direct tunnel to the edge shanghai.edge1");
    assertThat(lab.cluster(HOST).requireStatus(EDGE).tunnels())
        .as("the peers for gossip and reports")
        .hasSize(1);
  }

  @Test
  @Order(2)
  void remoteEdgeReachesNoPortOfTheNode() throws IOException {
    connectDirectly();
    var server =
        edge(MEMBER)
            .start(
                directory.resolve("host.log"),
                "socat",
                "TCP4-LISTEN:2222,reuseaddr,fork",
                "SYSTEM:echo host");
    try {
      for (var port : Map.of(2222, "host", 30_080, "sh-edge").entrySet()) {
        await(
            "a local pod reaches port " + port.getKey(),
            () -> port.getValue().equals(call(pod(MEMBER), MEMBER_GATEWAY, port.getKey())));
        // As on the relay, a NodePort without a backend for the client is refused.
        var closed = port.getKey() == 30_080 ? ServiceConnectionTester.REFUSED : "";
        for (var client : List.of(pod(HOST), edge(HOST))) {
          assertThat(call(client, MEMBER_GATEWAY, port.getKey()))
              .as("port %d from %s", port.getKey(), client)
              .isEqualTo(closed);
        }
      }
    } finally {
      server.destroyForcibly().onExit().join();
    }
  }

  @Test
  @Order(2)
  void trafficSelectorsContainOnlyThePodCidrs() {
    connectDirectly();
    assertThat(swanctl(MEMBER, "--list-sas").lines().map(String::strip))
        .contains("local  10.245.1.0/24", "remote 10.244.1.0/24");
  }

  @Test
  @Order(2)
  void networkPolicyAppliesToTheDirectPath() {
    connectDirectly();
    var member = lab.cluster(MEMBER);
    try {
      member.applyManifest("policy.yaml", POLICY.formatted("10.244.9.0/24"));
      await("the policy denies the pod", () -> callMember().isEmpty());
      member.applyManifest("policy.yaml", POLICY.formatted("10.244.1.0/24"));
      await("the policy allows the pod", () -> callMember().equals("sh-edge"));
      assertThat(packetsThroughConnectors()).isZero();
    } finally {
      member.deleteManifest("policy.yaml", POLICY);
    }
  }

  @Test
  @Order(2)
  void findsPathMtuWithoutIcmp() {
    connectDirectly();
    var large = pod(HOST).command(List.of("ping", "-c1", "-W1", "-s1300", address(MEMBER)));
    assertThat(ProcessRunner.run(large, "").code()).isZero();
    CLUSTERS.forEach(cluster ->
        edge(cluster)
            .nft(
                "table ip narrow { chain path { type filter hook prerouting priority -500; iifname"
                    + " eth0 ip length > 1300 drop; }; }"));
    try {
      // The ping comes first, because an edge without pod traffic rarely measures again.
      assertThat(Await.until(START_TIMEOUT, () -> ProcessRunner.run(large, "").code() == 0))
          .isTrue();
      await(
          "doctor shows the small MTU",
          () ->
              lab.selvedge(HOST, "doctor")
                  .replaceAll("\\s+", " ")
                  .contains("passes only 1200 bytes"));
      assertThat(packetsThroughConnectors()).isZero();
    } finally {
      CLUSTERS.forEach(cluster -> edge(cluster).nft("delete table ip narrow"));
    }
  }

  @Test
  @Order(3)
  void fallsBackToTheRelayAndReturns() {
    connectDirectly();
    try (var ping = ping(HOST, MEMBER)) {
      LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
      lab.host().cut(NetworkPartition.of("beijing-store", "shanghai-store"));
      awaitPath("relay", "");
      LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
      PROGRESS.print("FIGURE the fallback: " + LabUnderTest.stop(ping));
    }
    lab.host().healAll();
    assertNothingLost("the return", RemoteEdgeRecordReaderIT::connectDirectly);
  }

  @Test
  @Order(4)
  void staysUpWithoutBothClouds() {
    connectDirectly();
    var client = new GlobalServiceClient(lab.cluster(HOST), "bj-edge");
    client.awaitServedBy("till.default.svc.global", "sh-edge");
    assertNothingLost(
        "the loss of both clouds",
        () -> {
          lab.host().cut(NetworkPartition.of("beijing-cloud", null));
          lab.host().cut(NetworkPartition.of("shanghai-cloud", null));
          CLUSTERS.forEach(RemoteEdgeRecordReaderIT::awaitConnectorLost);
        });
    client.awaitServedBy("till.default.svc.global", "sh-edge");
    assertNothingLost("rekeying", RemoteEdgeRecordReaderIT::rekey);
    for (var cluster : CLUSTERS) {
      assertNothingLost(
          "a restart of the agent in " + cluster,
          () -> {
            lab.cluster(cluster).process(EDGE).kill();
            lab.cluster(cluster).process(EDGE).start();
            awaitPath("direct", "");
          });
    }
    for (var cluster : CLUSTERS) {
      var faults = lab.cluster(cluster).faultInjector();
      faults.powerOff(EDGE);
      faults.powerOn(EDGE, false);
      await("the tunnel returns after a reboot in " + cluster, RemoteEdgeRecordReaderIT::reaches);
      awaitConnectorLost(cluster);
      client.awaitServedBy("till.default.svc.global", "sh-edge");
    }
  }

  @Test
  @Order(5)
  void endsWithTheCommunityTheMembershipAndTheKey() {
    lab.awaitHealthy(START_TIMEOUT);
    connectDirectly();
    lab.host().applyManifest("communities.yaml", COMMUNITY.formatted("connector"));
    CLUSTERS.forEach(RemoteEdgeRecordReaderIT::awaitNoTunnel);
    lab.host().applyManifest("communities.yaml", COMMUNITY.formatted(EDGE));
    connectDirectly();

    lab.selvedge(MEMBER, "cluster", "leave");
    awaitNoTunnel(MEMBER);
    joinAgain();

    // The other edge receives neither change, like an edge that ignores it.
    var uninformed = NetworkPartition.of("shanghai-cloud", "shanghai-store");
    lab.host().cut(uninformed);
    lab.selvedge(HOST, "cluster", "remove", MEMBER);
    awaitNoTunnel(HOST);
    lab.host().healAll();
    joinAgain();

    lab.host().cut(uninformed);
    lab.selvedge(MEMBER, "revoke", "--yes", EDGE);
    awaitNoTunnel(HOST);
  }

  private static void joinAgain() {
    lab.join(MEMBER, TIMEOUT);
    lab.awaitConnected(TIMEOUT);
    connectDirectly();
  }

  private static void connectDirectly() {
    FIXTURE.get().allowStun();
    awaitPath("direct", "");
  }

  private static void awaitPath(String path, String reason) {
    for (var cluster : CLUSTERS) {
      Supplier<String> clusters =
          () -> {
            var status = lab.cluster(cluster).status(EDGE);
            return status == null ? "" : "" + status.document().get("clusters");
          };
      if (!Await.until(
          TIMEOUT, () -> clusters.get().matches(".*path=%s.*%s.*".formatted(path, reason)))) {
        assertThat(clusters.get()).as(cluster).contains("path=" + path, reason);
      }
    }
  }

  private static void awaitConnectorLost(String cluster) {
    await(
        "the edge of %s has no tunnel to its connector".formatted(cluster),
        () -> {
          var status = lab.cluster(cluster).status(EDGE);
          var tunnel = status == null ? null : status.tunnel(CONNECTOR);
          return tunnel != null && !tunnel.state().equals("up");
        });
  }

  private static void awaitNoTunnel(String cluster) {
    await(
        "the edge of %s has no IKE SA and no connection for the remote edge".formatted(cluster),
        () ->
            !(swanctl(cluster, "--list-sas") + swanctl(cluster, "--list-conns"))
                .contains("edge1@"));
    assertThat(reaches()).isFalse();
  }

  /** Rekeys the CHILD_SA and then the IKE SA, and waits until each has been replaced. */
  private static void rekey() {
    for (var kind :
        List.of(
            List.of("--child-id", "#(\\d+), reqid \\d+, INSTALLED"),
            List.of("--ike-id", "#(\\d+), ESTABLISHED"))) {
      Supplier<List<String>> ids =
          () ->
              Pattern.compile(kind.getLast())
                  .matcher(swanctl(HOST, "--list-sas"))
                  .results()
                  .map(match -> match.group(1))
                  .toList();
      var before = ids.get().getLast();
      swanctl(HOST, "--rekey", kind.getFirst(), before);
      await(
          "a new SA replaces %s %s".formatted(kind.getFirst(), before),
          () -> ids.get().size() == 1 && !ids.get().contains(before));
    }
  }

  /** Pings in both directions during a change, and checks that every ping is answered. */
  private static void assertNothingLost(String change, Runnable action) {
    try (var out = ping(HOST, MEMBER);
        var back = ping(MEMBER, HOST)) {
      LabUnderTest.awaitAnswered(List.of(out, back), TIMEOUT);
      action.run();
      LabUnderTest.awaitAnswered(List.of(out, back), TIMEOUT);
      var reports = Pinger.stop(List.of(out, back));
      PROGRESS.print("FIGURE %s: %s".formatted(change, reports));
      assertThat(reports).as(change).allSatisfy(each -> assertThat(each.lostAt()).isEmpty());
    }
  }

  /** Sends ten pings, and returns the packets that the connectors decapsulate meanwhile. */
  private static long packetsThroughConnectors() {
    long before = overlayPackets();
    assertThat(pod(HOST).run("fping", "-qc10", "-p50", "-t3000", address(MEMBER)).err())
        .contains("10/10/0%");
    return overlayPackets() - before;
  }

  private static long overlayPackets() {
    var counter =
        "/sys/class/net/%s/statistics/rx_packets".formatted(HostNetworkSettings.OVERLAY_DEVICE);
    return CLUSTERS.stream()
        .map(cluster -> lab.cluster(cluster).netns(CONNECTOR).runOrThrow("cat", counter))
        .mapToLong(count -> Long.parseLong(count.strip()))
        .sum();
  }

  private static String swanctl(String cluster, String... arguments) {
    var socket = lab.cluster(cluster).files().resolve("nodes/edge1/data/direct/charon.vici");
    var command = new ArrayList<>(List.of("swanctl"));
    command.addAll(List.of(arguments));
    command.addAll(List.of("--uri", "unix://" + socket));
    return edge(cluster).runOrThrow(command.toArray(String[]::new));
  }

  private static void await(String condition, BooleanSupplier test) {
    assertThat(Await.until(TIMEOUT, test)).as(condition).isTrue();
  }

  private static boolean reaches() {
    return pod(HOST).run("ping", "-n", "-c", "1", "-W", "1", address(MEMBER)).code() == 0;
  }

  private static String callMember() {
    return call(pod(HOST), address(MEMBER), 8080);
  }

  private static String call(Netns from, String address, int port) {
    return new ServiceConnectionTester(from, address, port).once();
  }

  private static Pinger ping(String from, String to) {
    return Pinger.start(from + "->" + to, pod(from), null, address(to));
  }

  private static Netns edge(String cluster) {
    return lab.cluster(cluster).netns(EDGE);
  }

  private static String podName(String cluster) {
    return cluster.equals(HOST) ? "bj-edge" : "sh-edge";
  }

  private static Netns pod(String cluster) {
    return lab.cluster(cluster).netns(podName(cluster));
  }

  private static String address(String cluster) {
    return lab.cluster(cluster).podAddress(podName(cluster));
  }
}
