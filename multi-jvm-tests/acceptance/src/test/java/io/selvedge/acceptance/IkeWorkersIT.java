// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests two connectors that distribute their tunnels over IKE worker daemons, with two edges that
 * can reach each other only through a relay.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class IkeWorkersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Path EXAMPLE = LabUnderTest.checkout().resolve("examples/standby");
  private static final List<String> CONNECTORS = List.of("cloud1", "cloud2");
  private static final String MAIN_DEVICE = "ipsec0";
  private static final String WORKER_DEVICE = "ipsec[1-8]";

  @TempDir private Path directory;

  private LabUnderTest fabric;

  @BeforeAll
  void up() {
    fabric = LabUnderTest.up("workers", EXAMPLE);
  }

  @AfterAll
  void down() {
    try (var lab = fabric) {
      assertThat(lab.clearTextPackets()).isZero();
    }
  }

  @Test
  @Order(1)
  void movesEdgesToWorkersWhenEnabled() throws IOException {
    awaitRoutedThrough(MAIN_DEVICE, MAIN_DEVICE);
    try (var pinger = fabric.ping("edge1", "edge2")) {
      enableWorkers();
      fabric.logMeasurement("workers enabled: " + LabUnderTest.stop(pinger));
    }
    assertThat(device("cloud1", "edge1")).isNotEqualTo(device("cloud1", "edge2"));
  }

  @Test
  @Order(2)
  void replacesKilledWorkerAndKeepsItWhenAgentRestarts() throws IOException {
    enableWorkers();
    var name = device("cloud2", "edge1").replace("ipsec", "ike-");
    var killed = fabric.daemon("cloud2", name);
    killed.destroyForcibly();
    until("the killed worker is replaced", () -> fabric.isReplaced(killed, "cloud2", name));
    awaitRoutedThrough(WORKER_DEVICE, WORKER_DEVICE);

    var successor = fabric.daemon("cloud2", name);
    fabric.lab().process("cloud2").kill();
    fabric.lab().process("cloud2").start();
    awaitRoutedThrough(WORKER_DEVICE, WORKER_DEVICE);
    assertThat(fabric.daemon("cloud2", name)).isEqualTo(successor);
  }

  @Test
  @Order(3)
  void fallsBackToMainDaemonWhileWorkerPortsAreBlocked() throws IOException {
    enableWorkers();
    fabric.run(
        "edge1",
        "nft",
        "table inet strict { chain each { type filter hook input priority -10; udp sport 4511-4518"
            + " drop; }; }");
    try {
      awaitRoutedThrough(MAIN_DEVICE, WORKER_DEVICE);
    } finally {
      fabric.run("edge1", "nft", "delete table inet strict");
    }
    awaitRoutedThrough(WORKER_DEVICE, WORKER_DEVICE);
  }

  @Test
  @Order(4)
  void removesDisabledWorkersAndReconnectsOfflineEdge() throws IOException {
    enableWorkers();
    fabric.lab().cut(NetworkPartition.of("edge2", null));
    fabric.lab().applyManifests(EXAMPLE.resolve("fabric.yaml"));
    until("all workers are removed", () -> CONNECTORS.stream().allMatch(this::hasNoWorker));
    fabric.lab().healAll();

    awaitRoutedThrough(MAIN_DEVICE, MAIN_DEVICE);
    assertThat(CONNECTORS).allMatch(this::hasNoWorker);
  }

  /** Enables the workers if they are disabled, and waits until both edges use them. */
  private void enableWorkers() throws IOException {
    var text = Files.readString(EXAMPLE.resolve("fabric.yaml")) + "  connectorWorkers: true\n";
    fabric.lab().applyManifests(Files.writeString(directory.resolve("fabric.yaml"), text));
    awaitRoutedThrough(WORKER_DEVICE, WORKER_DEVICE);
  }

  private boolean hasNoWorker(String connector) {
    return fabric
        .run(connector, "sh", "-c", "ip link; ip rule; ss -lun")
        .lines()
        .noneMatch(line -> line.matches(".*(ipsec[1-8]|lookup 23[1-8]|:451[1-8])\\b.*"));
  }

  /**
   * Waits until both connectors route to edge1 and edge2 through devices that match the two
   * patterns, and the pods of the edges reach each other.
   */
  private void awaitRoutedThrough(String first, String second) {
    until(
        "edge1 is routed through %s and edge2 through %s".formatted(first, second),
        () ->
            CONNECTORS.stream()
                    .allMatch(each ->
                        device(each, "edge1").matches(first)
                            && device(each, "edge2").matches(second))
                && fabric.lab().unhealthyNodes().isEmpty()
                && Stream.of("edge1", "edge2")
                    .allMatch(edge -> fabric.status(edge).usesPreferredConnector()));
    try (var pinger = fabric.ping("edge1", "edge2")) {
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    }
  }

  /**
   * Returns the device through which the connector routes to the edge's pod, or an empty string if
   * there is no route.
   */
  private String device(String connector, String edge) {
    return fabric
        .run(
            connector,
            "ip",
            "route",
            "show",
            "table",
            "all",
            "match",
            fabric.lab().podAddress(edge + "-a"))
        .lines()
        .filter(route -> route.contains(" table 219 "))
        .map(route -> route.split(" ", -1)[2])
        .findFirst()
        .orElse("");
  }

  private void until(String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .as(() -> description + "\n" + fabric.lab().snapshot().table())
        .isTrue();
  }
}
