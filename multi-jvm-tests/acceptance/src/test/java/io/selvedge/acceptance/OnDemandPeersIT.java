// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.RelayPacketCapture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a dual-stack Community of three real edges and many that are switched off. edge1 and edge2
 * are behind symmetric NATs, and edge3 has a public address.
 */
@Tag("lab")
class OnDemandPeersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final List<String> EDGES = List.of("edge1", "edge2", "edge3");
  private static final int SWITCHED_OFF = 100;
  private static final String LAB =
      """
      apiVersion: selvedge.io/v1alpha1
      kind: Lab
      metadata: { name: beijing }
      spec:
        sites:
          - { name: cloud, nat: false, subnet: 10.99.1.0/24 }
          - { name: one, nat: symmetric, subnet: 192.168.1.0/24 }
          - { name: two, nat: symmetric, subnet: 192.168.2.0/24 }
          - { name: three, nat: false, subnet: 10.99.3.0/24 }
        nodes:
          - { name: cloud1, site: cloud, address: 10.99.1.2 }
          - { name: edge1, site: one, address: 192.168.1.11 }
          - { name: edge2, site: two, address: 192.168.2.11 }
          - { name: edge3, site: three, address: 10.99.3.11 }
        pods: [{ name: edge1-a, node: edge1 }, { name: edge2-a, node: edge2 }, { name: edge3-a, node: edge3 }]
      """;

  @Test
  void connectsPeersWhenPacketsNeedThem(@TempDir Path directory)
      throws IOException, GeneralSecurityException, InterruptedException {
    Files.writeString(directory.resolve("lab.yaml"), LAB);
    Files.writeString(directory.resolve("fabric.yaml"), manifests());
    try (var fabric = LabUnderTest.up("demand", directory)) {
      var lab = fabric.lab();
      addSwitchedOffEdges(lab);
      lab.applyManifest("community.yaml", community(false));
      until(
          fabric,
          "the edges try their neighbours",
          () -> EDGES.stream().allMatch(edge -> peers(fabric, edge) > 1));
      until(
          fabric,
          "the edges leave all peers alone, and are healthy",
          () ->
              EDGES.stream()
                  .allMatch(edge -> peers(fabric, edge) == 1 && fabric.status(edge).isHealthy()));

      // The only packet is held at both ends, and the connector cannot read it.
      try (var capture = new RelayPacketCapture(lab, List.of("cloud1"))) {
        var address = lab.podAddress("edge2-a");
        assertThat(fabric.run("edge1-a", "ping", "-c1", "-W8", address)).contains(" 1 received");
        assertThat(capture.sees("between-pods", lab.netns("edge1-a"), address)).isFalse();
      }

      until(
          fabric,
          "the edges have started Akka, which an overloaded host delays",
          () -> EDGES.stream().noneMatch(edge -> fabric.status(edge).members().isEmpty()));
      var whyNot =
          ForkedSelvedge.start(
              directory.resolve("output"), "why-not", "edge2", "edge3", "--lab", lab.name());
      assertThat(whyNot.process().waitFor(60, TimeUnit.SECONDS)).isTrue();
      assertThat(whyNot.process().exitValue()).as(whyNot.readOutput()).isZero();
      assertThat(fabric.path("edge2", "edge3")).isNotEqualTo("none");

      lab.cut(NetworkPartition.of("cloud1", null));
      var public6 = lab.podAddresses("edge3-a").getLast();
      assertThat(fabric.path("edge1", "edge3")).isEqualTo("none");
      until(
          fabric,
          "edge1 reaches edge3 without the cloud",
          () -> lab.netns("edge1-a").run("ping", "-c1", "-W1", public6).code() == 0);
      lab.healAll();

      lab.faultInjector().powerOff("edge1");
      lab.faultInjector().powerOn("edge1", false);
      until(
          fabric,
          "edge1 connects its used peers without a packet",
          () ->
              fabric.path("edge1", "edge2").equals("relay")
                  && fabric.path("edge1", "edge3").equals("direct"));

      lab.applyManifest("community.yaml", community(true));
      until(fabric, "all members are peers", () -> peers(fabric, "edge1") == SWITCHED_OFF + 3);
      fabric.assertNoClearText();
    }
  }

  private static int peers(LabUnderTest fabric, String edge) {
    return fabric.status(edge).tunnels().size();
  }

  private static void until(LabUnderTest fabric, String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .as(() -> description + "\n" + fabric.diagnostics())
        .isTrue();
  }

  private static void addSwitchedOffEdges(Lab lab) throws IOException, GeneralSecurityException {
    Path registrations;
    try (var files = Files.walk(lab.files())) {
      registrations =
          files.filter(each -> each.endsWith("registrations")).findFirst().orElseThrow();
    }
    var nodes = new StringBuilder();
    var p256 = KeyPairGenerator.getInstance("EC");
    p256.initialize(256);
    for (int i = 0; i < SWITCHED_OFF; i++) {
      var record =
          KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPublic().getEncoded();
      Files.writeString(
          registrations.resolve("off" + i + ".properties"),
          "record-key=%s\nike-key=%s\npossession=\n"
              .formatted(
                  HexFormat.of().formatHex(record, record.length - 32, record.length),
                  HexFormat.of().formatHex(p256.generateKeyPair().getPublic().getEncoded())));
      nodes.append(node("off" + i, "edge", 10 + 2 * i));
    }
    lab.applyManifest("off.yaml", nodes.toString());
  }

  private static String community(boolean keepConnected) {
    return """
    apiVersion: fabedge.io/v1alpha1
    kind: Community
    metadata: { name: all }
    spec: { nodeSelector: {}, keepConnected: %s }
    """
        .formatted(keepConnected);
  }

  private static String node(String name, String role, int number) {
    return """
    ---
    apiVersion: v1
    kind: Node
    metadata: { name: %s, labels: { node-role.kubernetes.io/%s: "" } }
    spec: { podCIDRs: [10.244.%d.0/24, 'fd00:244:0:%3$d::/64'] }
    """
        .formatted(name, role, number);
  }

  private static String manifests() {
    return """
    apiVersion: selvedge.io/v1alpha1
    kind: Fabric
    metadata: { name: beijing }
    spec:
      clusterCIDRs: [10.244.0.0/16, 'fd00:244::/48']
      serviceCIDRs: [10.96.0.0/16]
      connectors: [{ node: cloud1, publicAddresses: [10.99.1.2] }]
    """
        + node("cloud1", "connector", 0)
        + node("edge1", "edge", 1)
        + node("edge2", "edge", 2)
        + node("edge3", "edge", 3);
  }
}
