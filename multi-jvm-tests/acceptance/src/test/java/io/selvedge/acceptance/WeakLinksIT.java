// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabHostFailureMode;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.WeakLinksLabActions;
import io.selvedge.lab.WeakLinksLabActions.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests an edge whose link is slow, lossy, stalled, overloaded or idle. It joins over poor-4g. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
class WeakLinksIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private LabUnderTest fabric;
  private Lab lab;
  private WeakLinksLabActions example;

  @BeforeAll
  void up() {
    fabric = LabUnderTest.up("weak", LabUnderTest.checkout().resolve("examples/weak-links"));
    lab = fabric.lab();
    example = new WeakLinksLabActions(lab);
    example.createService();
  }

  @AfterAll
  void down() {
    try (var stopped = fabric) {
      assertThat(stopped.clearTextPackets()).isZero();
    }
  }

  @Test
  @Order(1)
  void staysHealthyWhenLinkBecomesWorstSupported() {
    var before = awaitSettled();
    example.shape("delay=1400ms jitter=100ms loss=30%");

    assertUnchanged(before, Duration.ofSeconds(40));
    assertThat(fabric.status("edge1").document().get("tunnels"))
        .asInstanceOf(InstanceOfAssertFactories.list(Map.class))
        .allSatisfy(tunnel ->
            assertThat(Double.parseDouble(String.valueOf(tunnel.get("roundTripMillis"))))
                .isGreaterThan(500));
  }

  @ParameterizedTest
  @CsvSource({"satellite, 21", "poor-4g, 22"})
  @Order(2)
  void failsOverRebootsAndChangesAddress(String profile, int newHost) {
    example.shape(profile);
    awaitSettled();
    var connector = fabric.status("edge1").connectors().getFirst();
    LabHostFailureMode.CUT.start(lab, connector);
    await("failover", () -> !fabric.status("edge1").connectors().contains(connector));
    LabHostFailureMode.CUT.end(lab, connector);

    lab.faultInjector().powerOff("edge1");
    lab.faultInjector().powerOn("edge1", false);
    awaitSettled();

    example.cutCloud();
    fabric.logMeasurement("reachable at a new address after " + example.readdress(newHost));
    lab.healAll();
  }

  @Test
  @Order(3)
  void stallChangesNothingAtEitherEnd() {
    example.shape("none");
    var before = awaitSettled();
    try (var _ = fabric.ping("edge2", "edge1")) {
      lab.netns("box-ship")
          .nft("table ip stall { chain forward { type filter hook forward priority 0; drop; }; }");
      Await.sleep(Duration.ofSeconds(3));
      lab.netns("box-ship").nft("delete table ip stall");
      assertUnchanged(before, Duration.ofSeconds(8));
    }
  }

  @Test
  @Order(4)
  void busyPodDelaysAnotherByLessThanQueueOfLink() throws IOException {
    example.shape("none");
    var before = awaitSettled();
    fabric.run(
        "edge1", "tc qdisc add dev eth0 root tbf rate 10mbit burst 16k limit 400k".split(" ", -1));
    var flood =
        "while head -c 250000 /dev/zero; do sleep 0.1; done | socat -u -b 1200 - UDP-SENDTO:%s:9999"
            .formatted(lab.podAddress("cloud1-a"));
    var sender =
        lab.netns("edge1-b")
            .start(lab.files().resolve("flood.log"), "timeout", "25", "sh", "-c", flood);
    try {
      assertUnchanged(before, Duration.ofSeconds(15));
      var pings =
          fabric.run("edge1-a", "ping", "-qc20", "-i0.1", "-W3", lab.podAddress("cloud1-a"));
      double average =
          Double.parseDouble(pings.replaceFirst("(?s).* = [\\d.]+/([\\d.]+)/.*", "$1"));
      assertThat(average).as("the queue of the link is 330 ms: %s", pings).isLessThan(330.0);
      assertThat(fabric.run("edge1", "tc", "-s", "qdisc", "show", "dev", "eth0", "root"))
          .as("the flood fills the link")
          .containsPattern("overlimits \\d{4}");
    } finally {
      sender.destroy();
      fabric.run("edge1", "tc", "qdisc", "delete", "dev", "eth0", "root");
    }
  }

  @Test
  @Order(5)
  void udpSenderThatExceedsCpuChangesNothing() throws IOException {
    example.shape("none");
    var before = awaitSettled();
    long dropped = droppedByTunnelDevices();
    var senders = List.of(flood("edge2-a", 52_000), flood("cloud1-a", 52_000));
    try {
      assertUnchanged(before, Duration.ofSeconds(30));
      assertThat(droppedByTunnelDevices() - dropped).as("the overload").isGreaterThan(10_000);
    } finally {
      senders.forEach(Process::destroy);
    }
  }

  private long droppedByTunnelDevices() {
    return fabric
        .run("edge1", "sh", "-c", "cat /sys/class/net/ipsec?/statistics/tx_dropped")
        .lines()
        .mapToLong(Long::parseLong)
        .sum();
  }

  /** Sends datagrams of 1,300 bytes, in system calls of the given size (UDP_SEGMENT). */
  private Process flood(String pod, int bytes) throws IOException {
    var target = "UDP-SENDTO:%s:9999,setsockopt-int=17:103:1300".formatted(lab.podAddress(pod));
    return lab.netns("edge1-b")
        .start(
            lab.files().resolve("flood.log"), "socat", "-u", "-b", "" + bytes, "/dev/zero", target);
  }

  @Test
  @Order(7)
  void limitsUdpSenderThatOverloadsLibipsec() throws IOException {
    lab.healAll();
    var config = lab.files().resolve("nodes/edge1/node.conf");
    Files.writeString(
        config, Files.readString(config).replace("backend = auto", "backend = libipsec"));
    lab.process("edge1").kill();
    lab.process("edge1").start();
    await(
        "libipsec",
        () -> {
          var status = lab.status("edge1");
          return status != null && "libipsec".equals(status.document().get("esp"));
        });
    awaitSettled();
    var sender = flood("edge2-a", 5_200);
    try {
      await(
          "the limit",
          () -> fabric.run("edge1", "nft", "list", "tables").contains("selvedge-overload"));
      Await.sleep(Duration.ofSeconds(10));
      assertThat(sender.isAlive()).isTrue();
      assertUnchanged(awaitSettled(), Duration.ofSeconds(5));
    } finally {
      sender.destroy();
    }
  }

  @Test
  @Order(6)
  void idleEdgeIsQuietAndLeavesPathThatFailedMeanwhile() {
    awaitSettled();
    await(
        "an idle edge",
        () -> {
          long before = example.routerBytes();
          Await.sleep(Duration.ofSeconds(10));
          return example.routerBytes() - before < 5_000;
        });
    lab.cut(NetworkPartition.of("edge1", "edge2"));

    try (var pinger = fabric.ping("edge1", "edge2")) {
      var outage = LabUnderTest.awaitAnswered(List.of(pinger), Duration.ofSeconds(6));
      fabric.logMeasurement("failover after an idle period: " + outage);
    }
  }

  private void assertUnchanged(List<String> before, Duration duration) {
    long end = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() - end < 0) {
      assertThat(example.connect()).isNotEqualTo(Connection.REFUSED);
      assertThat(tunnels())
          .withFailMessage(
              () -> "%s\nchanged to\n%s\n%s".formatted(before, tunnels(), fabric.diagnostics()))
          .isEqualTo(before);
      Await.sleep(Duration.ofMillis(500));
    }
  }

  /** Waits until the edges use their best paths, and returns the state of their tunnels. */
  private List<String> awaitSettled() {
    await(
        "the best paths",
        () -> {
          var before = tunnels();
          Await.sleep(Duration.ofSeconds(4));
          return lab.unhealthyNodes().isEmpty()
              && before.equals(tunnels())
              && Stream.of("edge1", "edge2")
                  .map(fabric::status)
                  .allMatch(edge ->
                      edge.connectors().size() == 2
                          && edge.usesPreferredConnector()
                          && edge.tunnels().stream()
                              .allMatch(each -> each.isDirect() && each.ikeIds().size() == 1));
        });
    return tunnels();
  }

  private List<String> tunnels() {
    return Stream.of("edge1", "edge2")
        .flatMap(edge -> Stream.ofNullable(lab.status(edge)))
        .flatMap(status -> status.tunnels().stream())
        .map(each -> String.join(" ", each.peer(), each.describePath(), each.health(), each.ids()))
        .toList();
  }

  private void await(String description, BooleanSupplier condition) {
    assertThat(Await.until(TIMEOUT, condition))
        .withFailMessage(
            () -> "timed out waiting for %s\n%s".formatted(description, fabric.diagnostics()))
        .isTrue();
  }
}
