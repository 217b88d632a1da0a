// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.NodeStatusReply;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests four connectors with two edges whose NATs make all their traffic use the connectors. */
@Tag("lab")
class ConnectorScaleOutIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<String> CONNECTORS = List.of("cloud1", "cloud2", "cloud3", "cloud4");
  private static final List<String> EDGES = List.of("edge1", "edge2");

  /** With regions, the edges share no connector, so that their traffic is always forwarded. */
  @ParameterizedTest(name = "{0}, workers: {1}")
  @CsvSource({"selvedge, false", "flannel, true"})
  void edgesUseTwoConnectorsAndSurviveDrainAndLoss(
      String cni, boolean workers, @TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("lab.yaml"), lab());
    Files.writeString(directory.resolve("nodes.yaml"), nodes(cni));
    Files.writeString(directory.resolve("fabric.yaml"), fabric(cni, workers, ""));
    try (var fabric = LabUnderTest.up("scale", directory)) {
      var lab = fabric.lab();
      awaitConnectors(fabric, "edge1", used -> used.equals(Set.of("cloud1", "cloud3")));
      awaitConnectors(fabric, "edge2", used -> used.equals(Set.of("cloud2", "cloud4")));
      for (var edge : EDGES) {
        Stream.concat(CONNECTORS.stream(), EDGES.stream())
            .forEach(other -> {
              awaitFullSizePackets(fabric, edge, other);
              awaitFullSizePackets(fabric, other, edge);
            });
      }
      fabric.awaitAkkaCluster();
      var checks = fabric.query("cloud1", "GET /v1/checks");
      assertThat(checks)
          .as("cloud1 queries edge2 through another connector")
          .contains("edge2")
          .doesNotContain("\"reason\":\"unresponsive\"");

      var drained = fabric.status("edge1").connectors().getFirst();
      try (var server = lab.netns("edge2-a").inside(() -> new ServerSocket(9000));
          var client =
              lab.netns("edge1-a").inside(() -> new Socket(lab.podAddress("edge2-a"), 9000));
          var accepted = server.accept();
          var pinger = fabric.ping("edge1", "edge2")) {
        exchange(client, accepted);
        lab.applyManifest("fabric.yaml", fabric(cni, workers, drained));
        awaitConnectors(fabric, "edge1", used -> used.size() == 2 && !used.contains(drained));
        exchange(client, accepted);
        lab.applyManifest("fabric.yaml", fabric(cni, workers, ""));
        awaitConnectors(fabric, "edge1", used -> used.equals(Set.of("cloud1", "cloud3")));
        exchange(client, accepted);
        assertThat(fabric.status("edge2").connectors()).containsOnly("cloud2", "cloud4");
        var report = LabUnderTest.stop(pinger);
        fabric.logMeasurement("drain and return: " + report);
        assertThat(report.lost()).as("pings lost while tunnels are replaced").isLessThan(20);
      }

      try (var pinger = fabric.ping("edge1", "edge2")) {
        lab.cut(NetworkPartition.of("cloud2", null));
        lab.cut(NetworkPartition.of("cloud4", null));
        LabUnderTest.awaitUnanswered(List.of(pinger), TIMEOUT);
        fabric.logMeasurement(
            "substitute after " + LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT));
      }
      lab.healAll();
      awaitConnectors(fabric, "edge2", used -> used.equals(Set.of("cloud2", "cloud4")));
      assertThat(lab.awaitHealthy(TIMEOUT)).as(fabric::diagnostics).isTrue();
      fabric.assertNoClearText();
    }
  }

  /** Waits until an edge has tunnels to exactly the connectors that it publishes as active. */
  private static void awaitConnectors(
      LabUnderTest fabric, String edge, Predicate<Set<String>> expected) {
    assertThat(
            Await.until(
                TIMEOUT,
                () -> {
                  var active = Set.copyOf(fabric.status(edge).connectors());
                  var connected =
                      CONNECTORS.stream()
                          .filter(each -> hasTunnel(fabric.lab().status(each), edge))
                          .collect(Collectors.toSet());
                  return expected.test(active) && connected.equals(active);
                }))
        .as(fabric::diagnostics)
        .isTrue();
  }

  private static void awaitFullSizePackets(LabUnderTest fabric, String from, String to) {
    for (var address : fabric.lab().podAddresses(to + "-a")) {
      // IPv6 packets are never fragmented on the way, so they depend on path MTU discovery.
      var options =
          address.contains(":")
              ? List.of("-Mwant", "-s1352")
              : List.of(
                  "-Mdo", from.startsWith("edge") && to.startsWith("edge") ? "-s1254" : "-s1372");
      var pod = fabric.lab().netns(from + "-a");
      assertThat(
              Await.until(
                  Duration.ofSeconds(10),
                  () ->
                      pod.run("ping", "-c1", "-W1", options.getFirst(), options.getLast(), address)
                              .code()
                          == 0))
          .as(() -> "%s to %s at %s\n%s".formatted(from, to, address, fabric.diagnostics()))
          .isTrue();
    }
  }

  private static void exchange(Socket one, Socket other) throws IOException {
    for (var pair : List.of(List.of(one, other), List.of(other, one))) {
      pair.getLast().setSoTimeout(10_000);
      pair.getFirst().getOutputStream().write(new byte[30_000]);
      assertThat(pair.getLast().getInputStream().readNBytes(30_000)).hasSize(30_000);
    }
  }

  private static String lab() {
    return """
    apiVersion: selvedge.io/v1alpha1
    kind: Lab
    metadata: { name: scale }
    spec:
      sites:
        - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
        - { name: edge1, nat: symmetric, subnet: 192.168.1.0/24 }
        - { name: edge2, nat: symmetric, subnet: 192.168.2.0/24 }
      nodes: [%s%s]
      pods: [%s%s]
    """
        .formatted(
            each(CONNECTORS, "{ name: %s, site: cloud, address: 10.99.1.1%s }, "),
            each(EDGES, "{ name: %s, site: %1$s, address: 192.168.%2$s.11 }, "),
            each(CONNECTORS, "{ name: %s-a, node: %1$s }, "),
            each(EDGES, "{ name: %s-a, node: %1$s }, "));
  }

  private static String fabric(String cni, boolean workers, String drained) {
    return """
    apiVersion: selvedge.io/v1alpha1
    kind: Fabric
    metadata: { name: beijing }
    spec:
      %s
      connectorWorkers: %b
      clusterCIDRs: [10.244.0.0/16%s]
      serviceCIDRs: [10.96.0.0/16]
      connectors: [%s]
    """
        .formatted(
            cni.equals("selvedge") ? "" : "cloudCNI: " + cni,
            workers,
            cni.equals("selvedge") ? ", 'fd44::/48'" : "",
            each(CONNECTORS, "{ node: %s, publicAddresses: [10.99.1.1%s] }, ")
                .replace("node: " + drained + ",", "node: " + drained + ", drain: true,"));
  }

  private static String nodes(String cni) {
    var text =
        new StringBuilder(
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: all }
            spec: { members: [beijing.edge1, beijing.edge2] }
            """);
    for (var node : Stream.concat(CONNECTORS.stream(), EDGES.stream()).toList()) {
      boolean edge = EDGES.contains(node);
      int block = number(node) + (edge ? 100 : 0);
      text.append(
          """
          ---
          apiVersion: v1
          kind: Node
          metadata: { name: %s, labels: { node-role.kubernetes.io/%s, topology.kubernetes.io/region: r%d } }
          spec: { podCIDRs: [10.244.%d.0/24%s] }
          status: { addresses: [{ type: InternalIP, address: %s }] }
          """
              .formatted(
                  node,
                  edge ? "edge: ''" : node.equals("cloud1") ? "connector: ''" : "connector: agent",
                  number(node) % 2,
                  block,
                  cni.equals("selvedge") ? ", 'fd44:0:0:%d::/64'".formatted(block) : "",
                  (edge ? "192.168.%d.11" : "10.99.1.1%d").formatted(number(node))));
    }
    return text.toString();
  }

  private static String each(List<String> nodes, String format) {
    return nodes.stream()
        .map(node -> format.formatted(node, number(node)))
        .collect(Collectors.joining());
  }

  private static int number(String node) {
    return node.charAt(node.length() - 1) - '0';
  }

  private static boolean hasTunnel(@Nullable NodeStatusReply status, String peer) {
    var tunnel = status == null ? null : status.tunnel(peer);
    return tunnel != null && tunnel.state().equals("up");
  }
}
