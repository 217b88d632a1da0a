// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.Lab;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.model.CloudToEdgeAccessSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests cloud nodes whose pods are managed by another CNI. Uses the Flannel example by default;
 * {@code -Dcloud=calico} selects the Calico example. Requires root.
 */
@Tag("lab")
class CloudAgentIT {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Path EXAMPLE =
      LabUnderTest.checkout().resolve("examples").resolve(System.getProperty("cloud", "flannel"));
  private static final Map<String, String> HOSTS =
      Map.of("cloud1", "10.99.1.2", "cloud2", "10.99.1.3", "edge1", "192.168.50.11");

  /**
   * A shell script that sends UDP datagrams to the given address until the listener at exactly that
   * address replies.
   */
  private static final String UDP_CLIENT_SCRIPT =
      "until read -rt 0.3 -N 1 <&3 2>/dev/null; do echo >&3; done 3<>/dev/udp/$0/9100";

  private static final String UDP_SERVER_SCRIPT =
      "$s = IO::Socket::INET->new(LocalAddr => \"$ARGV[0]:9100\", Proto => 'udp'); $s->send('!')"
          + " while $s->recv($_, 9)";

  private final LabUnderTest fabric = LabUnderTest.up("agents", EXAMPLE);
  private final Lab lab = fabric.lab();

  @TempDir private Path directory = Path.of("");

  @AfterEach
  void down() {
    fabric.close();
  }

  @Test
  void reachesEdgesOverOverlayAndHostGatewayRoutes() throws IOException {
    for (var host : HOSTS.entrySet()) {
      new ProcessBuilder(
              lab.netns(host.getKey())
                  .command(
                      List.of(
                          "perl", "-MIO::Socket::INET", "-e", UDP_SERVER_SCRIPT, host.getValue())))
          .start();
    }
    try (var cloudPinger = fabric.ping("cloud2", "cloud1")) {
      checkConnectivityInAllDirections();
      checkNodePortsReachEdgePods();
      checkLabelBlocksCloudAccess();
      assertThat(LabUnderTest.stop(cloudPinger).lost())
          .as("pings lost between the cloud nodes")
          .isZero();
    }
    checkRoutesFollowConnectorHealth();
    checkDroppedForwardingIsReported();
    assertThat(fabric.clearTextPackets()).isZero();

    switchToHostGatewayRoutes();
    checkConnectivityInAllDirections();
    checkNodePortsReachEdgePods();
    var counters = lab.counters().read();
    assertThat(counters.remove("box-cloud frames"))
        .as("cleartext packets on the cloud LAN")
        .isPositive();
    assertThat(ClearTextCounters.total(counters)).as("%s", counters).isZero();
  }

  @Test
  void reportsMissingOverlayDeviceButNotEdgeThatIsSwitchedOff() {
    assertThat(lab.awaitHealthy(TIMEOUT)).as(fabric::diagnostics).isTrue();
    lab.cut(NetworkPartition.of("cloud1", "edge1"));
    awaitHealthyFor("cloud2", Duration.ofSeconds(35));
    lab.healAll();
    assertThat(lab.awaitHealthy(TIMEOUT)).as("%s", lab.unhealthyNodes()).isTrue();

    boolean calico = EXAMPLE.endsWith("calico");
    var device = calico ? "vxlan.calico" : "flannel.1";
    fabric.run("cloud2", "ip", "link", "del", device);
    awaitFault("cloud2", "edges", "no working next hop");
    await().atMost(TIMEOUT).until(() -> fabric.status("cloud2").health().equals("down"));

    fabric.run("cloud1", "ip", "link", "del", device);
    if (calico) {
      awaitFault("cloud1", "cloud-cni", "tunnel address");
    }
    // The edge still reaches the connector's pods.
    awaitHealthyFor("edge1", Duration.ofSeconds(20));
  }

  /** Waits until the node has been healthy without interruption for the given time. */
  private void awaitHealthyFor(String node, Duration time) {
    var lastSeen = new ConcurrentHashMap<String, Instant>();
    try {
      await()
          .during(time)
          .atMost(TIMEOUT)
          .until(() -> {
            var status = fabric.status(node);
            if (!status.isHealthy()) {
              lastSeen.put(status.describeHealth(), Instant.now());
            }
            return status.isHealthy();
          });
    } catch (ConditionTimeoutException timeout) {
      throw new AssertionError(
          "%s was not healthy for %s; its problems and when they were last seen: %s\n%s"
              .formatted(node, time, lastSeen, fabric.diagnostics()),
          timeout);
    }
  }

  /** Flannel accepts its whole network in the chain, so only a rule can block its traffic. */
  private void checkDroppedForwardingIsReported() {
    boolean calico = EXAMPLE.endsWith("calico");
    var rule = "iptables -%s FORWARD -i flannel.1 -j DROP";
    fabric.run("cloud1", "sh", "-c", calico ? "iptables -P FORWARD DROP" : rule.formatted("I"));
    awaitFault("cloud1", "firewall", "relayed traffic");

    fabric.run("cloud1", "sh", "-c", calico ? "iptables -P FORWARD ACCEPT" : rule.formatted("D"));
  }

  private void awaitFault(String node, String component, String expected) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(fabric.status(node).faults().get(component)).contains(expected));
  }

  private void checkConnectivityInAllDirections() {
    assertThat(lab.awaitHealthy(TIMEOUT)).as("%s", lab.unhealthyNodes()).isTrue();
    for (var cloud : List.of("cloud1", "cloud2")) {
      for (var pair : List.of(List.of(cloud, "edge1"), List.of("edge1", cloud))) {
        var from = pair.getFirst();
        var pod = lab.podAddress(pair.getLast() + "-a");
        fabric.run(from + "-a", "fping", "-r8", pod);
        fabric.run(from, "fping", "-r8", pod);
        assertThat(
                fabric.run(
                    pair.getLast(),
                    "conntrack",
                    "-L",
                    "-s",
                    lab.podAddress(from + "-a"),
                    "-d",
                    pod))
            .as("the packet arrives with the source address of the pod")
            .isNotBlank();
        fabric.run(
            from + "-a",
            "timeout",
            "30",
            "bash",
            "-c",
            UDP_CLIENT_SCRIPT,
            Objects.requireNonNull(HOSTS.get(pair.getLast())));
      }
    }
  }

  /**
   * Checks that a node port that is published with kube-proxy style NAT rules reaches an edge pod.
   */
  private void checkNodePortsReachEdgePods() {
    var pod = lab.podAddress("edge1-a");
    for (var cloud : List.of("cloud1", "cloud2")) {
      fabric.run(
          cloud,
          "nft",
"""
table ip proxy {
  chain in { type nat hook prerouting priority dstnat; tcp dport 30080 meta mark set 0x4000 dnat to %s; }
  chain out { type nat hook postrouting priority srcnat; meta mark 0x4000 meta mark set 0 masquerade; }
  chain own { type filter hook input priority 0; tcp dport 30080 drop; }
}\
"""
              .formatted(pod));
      for (var from : List.of("wan", cloud + "-a")) {
        assertThat(connectToNodePort(from, cloud, 20).err())
            .as("the pod, which has no listener, resets the connection")
            .contains("refused");
      }
      assertThat(connectToNodePort("edge1-a", cloud, 1).err())
          .as("the port is unreachable from an edge pod")
          .isEmpty();
    }
  }

  private void checkLabelBlocksCloudAccess() throws IOException {
    var nodes = EXAMPLE.resolve("nodes.yaml");
    var pings =
        List.of(
            fabric.ping("edge1", "cloud1"),
            fabric.ping("edge1", "cloud2"),
            fabric.ping("cloud2", "edge1"));
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    lab.applyManifests(
        Files.writeString(
            directory.resolve("nodes.yaml"),
            Files.readString(nodes)
                .replace(
                    "edge: \"\"",
                    "edge: '', %s: 'false'".formatted(CloudToEdgeAccessSettings.LABEL))));
    awaitRoute("unreachable");
    LabUnderTest.awaitUnanswered(pings, TIMEOUT);
    assertThat(lab.awaitHealthy(TIMEOUT)).as("%s", lab.unhealthyNodes()).isTrue();
    fabric.awaitAkkaCluster();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(fabric.query("cloud1", "GET /v1/explain?from=edge1&to=cloud2"))
                .contains("edge1 does not allow traffic with pods in the cloud"));
    lab.applyManifests(nodes);
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    pings.forEach(Pinger::close);
  }

  private void checkRoutesFollowConnectorHealth() {
    lab.cut(NetworkPartition.of("cloud1", "cloud2"));
    long start = System.nanoTime();
    awaitRoute("unreachable");
    fabric.logMeasurement(
        "routes to an unreachable connector withdrawn after %.1f s"
            .formatted((System.nanoTime() - start) / 1e9));
    lab.healAll();
    awaitRoute("via");
  }

  private void switchToHostGatewayRoutes() {
    Map.of("cloud1", "cloud2", "cloud2", "cloud1")
        .forEach((node, other) ->
            fabric.run(
                node,
                "sh",
                "-c",
                ("for to in $(ip route | grep -E 'flannel|calico' | cut -d' ' -f1);"
                        + " do ip route replace $to via %s; done")
                    .formatted(HOSTS.get(other))));
    awaitRoute("via 10.99.1.2 dev eth0");
  }

  private void awaitRoute(String expected) {
    Supplier<String> routes = () -> fabric.run("cloud2", "ip", "route", "show", "table", "223");
    Await.until(TIMEOUT, () -> routes.get().contains(expected));
    assertThat(routes.get()).contains(expected);
  }

  private ProcessRunner.Result connectToNodePort(String from, String node, int seconds) {
    return ProcessRunner.run(
        lab.netns(from)
            .command(
                List.of(
                    "timeout",
                    "" + seconds,
                    "bash",
                    "-c",
                    ": </dev/tcp/%s/30080".formatted(HOSTS.get(node)))),
        "");
  }
}
