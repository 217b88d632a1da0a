// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.LabTopology;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a sequence of events at one site. First a host is added and then revoked as if stolen. Next
 * the certificates expire and their CA is replaced. Finally the site loses its uplink and power and
 * restarts with new addresses, so that two edges with a stored Community must find each other over
 * the LAN alone. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@SharesFixture("demo-lab")
class LanIT extends SharedDemoLab {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration GUARANTEED_RECOVERY_TIME = Duration.ofSeconds(30);
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(2);

  /** The old and the new address of each edge at the site. */
  private static final Map<String, List<String>> ADDRESS_CHANGES =
      Map.of(
          "edge1", List.of("192.168.50.11", "192.168.50.21"),
          "edge2", List.of("192.168.50.12", "192.168.50.22"));

  @TempDir private Path directory = Path.of("");

  @AfterAll
  static void checkLogAndDiscardLab() {
    FIXTURE.discardAfterClass();
    assertThat(fabric.log("edge1"))
        .as("the JVM reports no errors about its options")
        .doesNotContain("[error]");
  }

  @Test
  @Order(1)
  void locksOutHostThatWasRevokedWhileOffline() throws IOException, InterruptedException {
    long start = System.nanoTime();
    assertThat(selvedge("lab", "add", "edge5", "--site", "plant-a", "--community", "line-1"))
        .contains("added node edge5; its pods can reach all allowed peers");
    fabric.logMeasurement("host added in %.1f s".formatted(secondsSince(start)));
    fabric.reload();
    var communityPings = List.of(fabric.ping("edge5", "edge1"), fabric.ping("edge4", "edge5"));
    LabUnderTest.awaitAnswered(communityPings, TIMEOUT);
    communityPings.forEach(Pinger::close);

    var address = fabric.lab().fabric().member("edge5").fabricAddress();
    assertThat(Await.until(LONG_TIMEOUT, () -> akkaMembersOfSite().contains(address + ":")))
        .as("edge5 joins the Akka cluster of its site")
        .isTrue();

    fabric.lab().cut(NetworkPartition.of("edge5", null));
    assertThat(selvedge("revoke", "--yes", "edge5")).containsPattern("revoked key \\w+ of edge5");
    assertThat(Await.until(TIMEOUT, () -> peersOf("edge5").isEmpty())).isTrue();
    assertThat(Await.until(LONG_TIMEOUT, () -> !akkaMembersOfSite().contains(address + ":")))
        .as("the revoked node leaves the Akka cluster")
        .isTrue();
    for (var node : List.of("cloud1", "edge1", "edge2")) {
      assertThat(fabric.run(node, "ss", "-Htn", "state", "established", "dst", address))
          .as("the connections of %s", node)
          .isBlank();
    }
    fabric.lab().healAll();
    var pings = List.of(fabric.ping("edge5", "edge1"), fabric.ping("edge4", "edge5"));
    fabric.lab().process("edge5").kill();
    fabric.lab().process("edge5").start();
    assertThat(Await.until(GUARANTEED_RECOVERY_TIME, () -> fabric.lab().status("edge5") != null))
        .isTrue();
    Await.sleep(Duration.ofSeconds(4));
    assertThat(Pinger.stop(pings))
        .allSatisfy(report -> assertThat(report.lost()).isEqualTo(report.sent()));
    assertThat(peersOf("edge5")).as("nodes with a tunnel to the revoked node").isEmpty();
    assertThat(selvedge("diff", "--delete", "community/line-1"))
        .as("the revoked node has no connectivity left to lose")
        .contains("edge1")
        .doesNotContain("edge5");

    assertThat(selvedge("lab", "remove", "edge5")).contains("removed node edge5");
    fabric.reload();
    fabric.resetAndAwaitStable();
  }

  private String selvedge(String... command) throws IOException, InterruptedException {
    var arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--lab", fabric.lab().name()));
    var forked =
        ForkedSelvedge.start(directory.resolve("output"), arguments.toArray(String[]::new));
    assertThat(forked.process().waitFor(150, TimeUnit.SECONDS)).isTrue();
    assertThat(forked.process().exitValue()).as(forked.readOutput()).isZero();
    return forked.readOutput();
  }

  /** Returns the nodes that have a tunnel to the given peer. */
  private static String akkaMembersOfSite() {
    return String.valueOf(fabric.lab().requireStatus("edge1").document().get("members"));
  }

  private static List<String> peersOf(String peer) {
    return fabric.lab().topology().nodes().stream()
        .map(LabTopology.Node::name)
        .filter(node -> !node.equals(peer) && !fabric.path(node, peer).equals("none"))
        .toList();
  }

  /** Uses certificates that are valid for 20 seconds. */
  @Test
  @Order(2)
  void renewsCertificatesAndCaWithoutPacketLoss() throws IOException, InterruptedException {
    var lab = fabric.lab();
    Files.writeString(
        LabLifecycleManager.authorityConfig(lab.name()),
        "selvedge.node.authority.certificate-lifetime = 20s\n",
        StandardOpenOption.APPEND);
    lab.process("cloud1").kill();
    lab.process("cloud1").start();
    var renewed = lab.files().resolve("nodes/edge1/enrollment/node.crt");
    await().atMost(LONG_TIMEOUT).until(() -> Files.exists(renewed));
    fabric.resetAndAwaitStable();
    var pings = List.of(fabric.ping("edge1", "edge2"), fabric.ping("edge3", "cloud1"));
    lab.cut(NetworkPartition.of("plant-a", null));
    await()
        .atMost(LONG_TIMEOUT)
        .until(() -> fabric.query("edge1", "status").contains("certificate expired at"));
    lab.healAll();
    long healed = System.nanoTime();
    await()
        .atMost(LONG_TIMEOUT)
        .until(() -> !fabric.query("edge1", "status").contains("certificate expired at"));
    fabric.logMeasurement(
        "expired certificate renewed %.1f s after the cut was healed"
            .formatted(secondsSince(healed)));

    assertThat(selvedge("authority", "rollover")).contains("trust only that CA");
    fabric.query("edge1", "restart-cluster");
    var before = Files.readString(renewed);
    await("the certificate is renewed over a new connection")
        .atMost(LONG_TIMEOUT)
        .until(() -> !Files.readString(renewed).equals(before));
    assertThat(Pinger.stop(pings)).allSatisfy(report -> assertThat(report.lost()).isZero());
  }

  @Test
  @Order(3)
  void findsNeighborsAtNewAddressesByLanAnnouncements() throws IOException {
    fabric.lab().cut(NetworkPartition.of("plant-a", null));
    for (var edge : ADDRESS_CHANGES.keySet()) {
      powerOff(edge);
      changeAddress(edge);
    }
    blockAnnouncements();
    ADDRESS_CHANGES.keySet().forEach(edge -> fabric.lab().process(edge).start());
    long started = System.nanoTime();
    assertThat(Await.until(GUARANTEED_RECOVERY_TIME, LanIT::bothAnswer)).isTrue();
    var startup = Duration.ofNanos(System.nanoTime() - started);
    assertThat(Await.within(Duration.ofSeconds(3), LanIT::areConnectedOverLan))
        .as("the edges connected while announcements were blocked")
        .isFalse();

    var pings = List.of(fabric.ping("edge1", "edge2"), fabric.ping("edge2", "edge1"));
    // The test has discarded the announcements that the edges sent when they started, so the
    // wait for the next periodic one does not count as recovery time.
    unblockAndAwaitAnnouncement();
    long announced = System.nanoTime();
    assertThat(Await.until(GUARANTEED_RECOVERY_TIME, LanIT::areConnectedOverLan))
        .as("the edges connected over the LAN")
        .isTrue();
    LabUnderTest.awaitAnswered(pings, GUARANTEED_RECOVERY_TIME);
    var connecting = Duration.ofNanos(System.nanoTime() - announced);
    var times =
        "isolated site: agents started in %d ms, pods connected %d ms after an announcement"
            .formatted(startup.toMillis(), connecting.toMillis());
    fabric.logMeasurement(times + " (guarantee: 30 s in total)");
    assertThat(startup.plus(connecting)).as(times).isLessThan(GUARANTEED_RECOVERY_TIME);
    pings.forEach(Pinger::close);
    assertEdgesKnowNewAddresses();
  }

  private static void assertEdgesKnowNewAddresses() {
    assertThat(Await.until(TIMEOUT, () -> scopeDigests("edge1").equals(scopeDigests("edge2"))))
        .as("%s and %s", scopeDigests("edge1"), scopeDigests("edge2"))
        .isTrue();
    // IKE SAs that were initiated to the old addresses are deleted shortly afterwards.
    assertThat(
            Await.until(
                TIMEOUT,
                () -> ADDRESS_CHANGES.values().stream().allMatch(LanIT::usesOnlyNewAddress)))
        .as(listSas("edge1"))
        .isTrue();
  }

  private static boolean usesOnlyNewAddress(List<String> addresses) {
    var known = listSas("edge1");
    return known.contains(addresses.getLast()) && !known.contains(addresses.getFirst());
  }

  private static boolean bothAnswer() {
    return ADDRESS_CHANGES.keySet().stream().noneMatch(edge -> scopeDigests(edge).isEmpty());
  }

  /** Kills the JVM and the IKE daemons without a clean shutdown. */
  private static void powerOff(String edge) throws IOException {
    fabric.lab().process(edge).kill();
    for (var daemon : List.of("charon", "direct")) {
      var process = fabric.daemon(edge, daemon);
      process.destroyForcibly();
      process.onExit().join();
    }
  }

  private static void changeAddress(String edge) {
    var addresses = ADDRESS_CHANGES.getOrDefault(edge, List.of());
    ip(edge, "address del %s/24 dev eth0".formatted(addresses.getFirst()));
    ip(edge, "address add %s/24 dev eth0".formatted(addresses.getLast()));
    ip(edge, "route add default via 192.168.50.1");
  }

  private static void ip(String node, String arguments) {
    fabric.run(node, ("ip " + arguments).split(" "));
  }

  /** Makes the site's switch drop LAN announcements. */
  private static void blockAnnouncements() {
    for (var line :
        List.of(
            "add table bridge blocked",
            "add chain bridge blocked seen { type filter hook forward priority -160; }",
            "add rule bridge blocked seen udp dport 7947 counter drop")) {
      fabric.run("box-plant-a", "nft", line);
    }
  }

  private static void unblockAndAwaitAnnouncement() {
    fabric.run(
        "box-plant-a",
        "nft",
        "flush chain bridge blocked seen; add rule bridge blocked seen udp dport 7947 counter");
    await("an announcement passes the switch")
        .atMost(GUARANTEED_RECOVERY_TIME)
        .until(() ->
            !fabric.run("box-plant-a", "nft", "list table bridge blocked").contains("packets 0 "));
  }

  private static boolean areConnectedOverLan() {
    return fabric.path("edge1", "edge2").equals("lan")
        && fabric.path("edge2", "edge1").equals("lan");
  }

  /**
   * Returns the digests of the per-node scopes that an edge stores, or an empty map if the edge
   * does not respond.
   */
  private static Map<String, String> scopeDigests(String edge) {
    var scopeDigests = new TreeMap<String, String>();
    var status = fabric.lab().status(edge);
    if (status != null && status.document().get("digests") instanceof Map<?, ?> digests) {
      digests.forEach((scope, digest) -> scopeDigests.put(scope.toString(), digest.toString()));
    }
    scopeDigests.keySet().removeIf(scope -> !scope.startsWith("node:"));
    return scopeDigests;
  }

  /** Returns the listing of the IKE SAs of an edge's direct tunnels, including their addresses. */
  private static String listSas(String edge) {
    var vici = fabric.lab().files().resolve("nodes/%s/data/direct/charon.vici".formatted(edge));
    return fabric.run(edge, "swanctl", "--list-sas", "--uri", "unix://" + vici);
  }

  private static double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }
}
