// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.sim.link.LinkProfile;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests a real lab network of two sites behind NAT and two public sites, without running any nodes.
 * Requires root.
 */
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
class LabNetworkIT {
  private static final LabPaths PATHS = new LabPaths("labnetit");
  private static final LabNetwork NETWORK = new LabNetwork(PATHS, LabFixtures.demo());
  private static final LabLinkShaping LINKS = new LabLinkShaping(PATHS, LabFixtures.demo());
  private static final ClearTextCounters COUNTERS =
      new ClearTextCounters(PATHS, LabFixtures.demo(), LabFixtures.protectedCidrs());

  @BeforeAll
  static void up() {
    Lab.down(PATHS);
    NETWORK.up();
    COUNTERS.install();
  }

  @AfterAll
  static void down() {
    Lab.down(PATHS);
    assertThat(Netns.startingWith(PATHS.namespacePrefix())).isEmpty();
  }

  @AfterEach
  void heal() {
    LINKS.profiles().keySet().forEach(link -> LINKS.shape(link, LinkProfile.NONE));
    NETWORK.applyCuts(List.of());
  }

  @Test
  void allowsOutboundAndBlocksUnsolicitedTrafficAtNat() {
    assertThat(pingSucceeds("edge1", "192.168.50.12")).as("within the LAN").isTrue();
    assertThat(pingSucceeds("edge1", "10.99.1.2")).as("outbound through NAT").isTrue();
    assertThat(pingSucceeds("edge4", "10.99.1.2")).as("public to public").isTrue();
    assertThat(pingSucceeds("cloud1", "10.98.2.2")).as("unsolicited to the NAT gateway").isFalse();
    assertThat(pingSucceeds("edge4", "192.168.50.11")).as("unsolicited to the LAN").isFalse();
    assertThat(pingSucceeds("edge1", "192.168.60.13")).as("from NAT to NAT").isFalse();
  }

  @Test
  void cutWithinLanAffectsOnlyThatPair() {
    NETWORK.applyCuts(List.of(NetworkPartition.of("edge2", "edge1")));
    assertThat(pingSucceeds("edge1", "192.168.50.12")).isFalse();
    assertThat(pingSucceeds("edge2", "192.168.50.11")).isFalse();
    assertThat(pingSucceeds("edge1", "10.99.1.2")).isTrue();
    assertThat(pingSucceeds("edge2", "10.99.4.2")).isTrue();
    NETWORK.applyCuts(List.of());
    assertThat(pingSucceeds("edge1", "192.168.50.12")).isTrue();
  }

  @Test
  void cutAcrossSitesAffectsOnlyThatPair() {
    NETWORK.applyCuts(List.of(NetworkPartition.of("edge1", "edge4")));
    assertThat(pingSucceeds("edge1", "10.99.4.2")).isFalse();
    assertThat(pingSucceeds("edge2", "10.99.4.2")).isTrue();
    assertThat(pingSucceeds("edge1", "10.99.1.2")).isTrue();
    assertThat(pingSucceeds("edge1", "192.168.50.12")).isTrue();
  }

  @Test
  void isolatesSiteOrNodeCompletely() {
    NETWORK.applyCuts(
        List.of(NetworkPartition.of("cloud", null), NetworkPartition.of("edge2", null)));
    assertThat(pingSucceeds("edge1", "10.99.1.2")).isFalse();
    assertThat(pingSucceeds("edge4", "10.99.1.2")).isFalse();
    assertThat(pingSucceeds("edge1", "192.168.50.12")).isFalse();
    assertThat(pingSucceeds("edge2", "192.168.50.1")).as("to its own gateway").isFalse();
    assertThat(pingSucceeds("edge1", "10.99.4.2")).isTrue();
  }

  @Test
  void shapesLinkOfSiteUntilProfileIsRemoved() {
    LINKS.shape("plant-a", LinkProfile.parse("delay=150ms"));
    assertThat(roundTripMillis("edge1", "10.99.1.2")).isBetween(300.0, 450.0);
    assertThat(roundTripMillis("edge1", "192.168.50.12")).isLessThan(150);
    assertThat(roundTripMillis("edge3", "10.99.1.2")).isLessThan(150);

    LINKS.shape("plant-a", LinkProfile.parse("loss=100%"));
    assertThat(pingSucceeds("edge1", "10.99.1.2")).isFalse();

    LINKS.shape("plant-a", LinkProfile.parse("4g"));
    NETWORK.applyCuts(List.of(NetworkPartition.of("plant-a", "cloud")));
    assertThat(pingSucceeds("edge1", "10.99.1.2")).as("cuts still apply").isFalse();
    NETWORK.applyCuts(List.of());

    LINKS.shape("plant-a", LinkProfile.NONE);
    assertThat(roundTripMillis("edge1", "10.99.1.2")).isLessThan(30);
    assertThat(LINKS.profiles()).isEmpty();
    assertThat(Await.until(Duration.ofSeconds(10), () -> PATHS.netns("wan").pids().isEmpty()))
        .as("the shaper exits")
        .isTrue();
  }

  @Test
  void reordersAndDuplicatesPackets() {
    LINKS.shape("plant-a", LinkProfile.parse("delay=100ms"));
    assertThat(replyNumbers()).isSorted().doesNotHaveDuplicates();

    LINKS.shape("plant-a", LinkProfile.parse("delay=100ms reorder=25% duplicate=25%"));
    var numbers = replyNumbers();

    assertThat(numbers).isNotEqualTo(numbers.stream().sorted().toList());
    assertThat(numbers.stream().distinct()).hasSizeLessThan(numbers.size());
  }

  /** Returns the sequence numbers of ping replies, in the order of their arrival. */
  private static List<Integer> replyNumbers() {
    var output = PATHS.netns("edge1").runOrThrow("ping", "-n", "-c50", "-i0.01", "10.99.1.2");
    var numbers = Pattern.compile("icmp_seq=(\\d+)").matcher(output).results();
    return numbers.map(match -> Integer.parseInt(match.group(1))).toList();
  }

  @Test
  void shapesLinkOfNodeAlsoAfterReboot() {
    LINKS.shape("edge1", LinkProfile.parse("delay=100ms"));
    assertThat(roundTripMillis("edge1", "192.168.50.12")).isBetween(200.0, 300.0);

    var node = LabFixtures.demo().node("edge1");
    NETWORK.detach(node);
    LabNetwork.destroy(List.of(PATHS.netns("edge1")));
    NETWORK.attach(node);
    LINKS.restore("edge1");

    assertThat(roundTripMillis("edge1", "10.99.1.2")).isBetween(200.0, 300.0);
    assertThat(roundTripMillis("edge2", "10.99.1.2")).isLessThan(100);
    assertThatThrownBy(() -> LINKS.shape("edge2/wwan0", LinkProfile.parse("4g")))
        .hasMessageContaining("link 'edge2/wwan0' not found");
  }

  /** The sender's kernel passes large segments without checksums to the shaper. */
  @Test
  void limitsRateOfTcp() throws IOException {
    LINKS.shape("edge4", LinkProfile.parse("rate=8mbit"));
    try (var server = PATHS.netns("cloud1").inside(() -> new ServerSocket(9_000));
        var client =
            PATHS
                .netns("edge4")
                .inside(() -> new Socket(InetAddress.ofLiteral("10.99.1.2"), 9_000));
        var accepted = server.accept()) {
      long start = System.nanoTime();
      var sent =
          new FutureTask<Void>(() -> {
            client.getOutputStream().write(new byte[2_000_000]);
            return null;
          });
      Thread.ofPlatform().start(sent);
      accepted.setSoTimeout(30_000);

      assertThat(accepted.getInputStream().readNBytes(2_000_000)).hasSize(2_000_000);
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(2));
    }
  }

  /** Returns the shortest of five round trips. */
  private static double roundTripMillis(String from, String to) {
    var output = PATHS.netns(from).runOrThrow("ping", "-nq", "-c5", "-i0.2", "-w20", to);
    return Double.parseDouble(output.replaceAll("(?s).* = ([0-9.]+)/.*", "$1"));
  }

  @Test
  void attachesAdditionalHost() {
    var topology = LabFixtures.demo().with("edge5", "plant-a");
    var network = new LabNetwork(PATHS, topology);
    network.attach(topology.node("edge5"));
    assertThat(pingSucceeds("edge5", "192.168.50.12")).as("within the LAN").isTrue();
    assertThat(pingSucceeds("edge5", "10.99.1.2")).as("outbound through NAT").isTrue();
    network.applyCuts(List.of(NetworkPartition.of("edge5", "edge2")));
    assertThat(pingSucceeds("edge5", "192.168.50.12")).isFalse();
    assertThat(pingSucceeds("edge5", "192.168.50.11")).isTrue();
    LabNetwork.destroy(List.of(PATHS.netns("edge5")));
    assertThat(pingSucceeds("edge1", "192.168.50.12")).as("between the remaining hosts").isTrue();
  }

  @Test
  void doesNotCountRouterRepliesToUnmasqueradedPackets() {
    var node = PATHS.netns("edge3");
    node.ip(List.of("address add 10.244.3.254/32 dev lo"));
    for (var target : List.of("192.168.60.1", "203.0.113.77")) {
      var ping = List.of("ping", "-c1", "-W0.3", "-I", "10.244.3.254", target);
      ProcessRunner.run(node.command(ping), "");
    }
    node.ip(List.of("address del 10.244.3.254/32 dev lo"));
    assertThat(ClearTextCounters.total(COUNTERS.read())).isZero();
  }

  @Test
  void countsCleartextAtEveryHop() {
    assertThat(ClearTextCounters.total(COUNTERS.read()))
        .as("the counters are zero after their self-test")
        .isZero();
    pingSucceeds("edge3", "10.244.1.7");
    assertThat(COUNTERS.read())
        .containsEntry("box-plant-b frames", 1L)
        .containsEntry("box-plant-b from-lan", 1L)
        .containsEntry("wan router", 1L)
        .containsEntry("box-plant-a from-wan", 0L);
    PATHS.netns(LabTopology.WAN).runOrThrow("nft", "reset", "counters");
    PATHS.netns("box-plant-b").runOrThrow("nft", "reset", "counters");
  }

  private static boolean pingSucceeds(String from, String to) {
    var ping = List.of("ping", "-n", "-c", "1", "-W", "0.5", to);
    return ProcessRunner.run(PATHS.netns(from).command(ping), "").code() == 0;
  }
}
