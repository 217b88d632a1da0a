// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.node.testing.JsonSchemas;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the fabric's guarantees by injecting faults, one at a time, into a running fabric of five
 * nodes. Each test starts from a stable lab. The last test removes a node permanently. Requires
 * root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@SharesFixture("demo-lab")
class FabricGuaranteesIT extends SharedDemoLab {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long MAX_RESIDENT_MIB = 200;

  @TempDir private Path directory = Path.of("");

  @BeforeEach
  void resetLab() {
    fabric.resetAndAwaitStable();
  }

  @Test
  @Order(1)
  void fallsBackToRelayWhenDirectPathFails() {
    var ping = fabric.ping("edge1", "edge4");
    LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
    fabric.lab().cut(NetworkPartition.of("edge1", "edge4"));
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge1", "edge4").equals("relay"))).isTrue();
    LabUnderTest.awaitAnswered(List.of(ping), TIMEOUT);
    var report = LabUnderTest.stop(ping);
    fabric.logMeasurement(
        "direct path fails: gap of %d ms (guarantee: 2000 ms)"
            .formatted(report.longestGapMillis()));
    assertThat(report.longestGapMillis()).isLessThan(5000);

    var again = fabric.ping("edge1", "edge4");
    long healed = System.nanoTime();
    fabric.lab().healAll();
    fabric.awaitStable();
    fabric.logMeasurement(
        "direct path restored %.1f s after the cut was healed".formatted(secondsSince(healed)));
    Await.sleep(Duration.ofSeconds(1));
    fabric.assertNothingLost(List.of(again));
  }

  @Test
  @Order(2)
  void updatesConnectivityWhenMemberLeavesAndRejoins() throws IOException {
    var others = List.of(fabric.ping("edge3", "edge4"), fabric.pingFabric("edge4", "edge3"));
    var pings = List.of(fabric.ping("edge1", "edge4"), fabric.ping("edge4", "edge1"));
    LabUnderTest.awaitAnswered(others, TIMEOUT);
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    apply(COMMUNITIES.replace(", beijing.edge4]\n---", "]\n---"));
    var unreachableAfter = LabUnderTest.awaitUnanswered(pings, TIMEOUT);
    fabric.logMeasurement(
        "unreachable %d ms after leaving the Community (guarantee: 5000 ms)"
            .formatted(unreachableAfter.toMillis()));
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge1", "edge4").equals("none"))).isTrue();
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge4", "edge1").equals("none"))).isTrue();

    apply(COMMUNITIES);
    var answered = LabUnderTest.awaitAnswered(pings, TIMEOUT);
    fabric.logMeasurement(
        "reachable %d ms after joining the Community (guarantee: 5000 ms)"
            .formatted(answered.toMillis()));
    pings.forEach(Pinger::close);
    fabric.assertNothingLost(others);
  }

  @Test
  @Order(3)
  void deniesTrafficWhilePeersDisagreeOnMembership() throws IOException {
    fabric.lab().cut(NetworkPartition.of("edge4", null));
    apply(COMMUNITIES.replace(", beijing.edge4]\n---", "]\n---"));
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge1", "edge4").equals("none"))).isTrue();
    assertThat(fabric.path("edge4", "edge1"))
        .as("edge4 has not received the change")
        .isNotEqualTo("none");
    for (var other : List.of("edge2", "edge3", "cloud1")) {
      fabric.lab().cut(NetworkPartition.of("edge4", other));
    }
    fabric.lab().heal(NetworkPartition.of("edge4", null));
    var pings = List.of(fabric.ping("edge1", "edge4"), fabric.ping("edge4", "edge1"));
    Await.sleep(Duration.ofSeconds(4));
    assertThat(Pinger.stop(pings))
        .allSatisfy(report -> assertThat(report.lost()).isEqualTo(report.sent()));
    assertThat(fabric.path("edge4", "edge1"))
        .as("edge4 has still not received the change")
        .isNotEqualTo("none");

    fabric.lab().healAll();
    assertThat(Await.until(TIMEOUT, () -> fabric.path("edge4", "edge1").equals("none"))).isTrue();
    assertThat(fabric.lab().awaitHealthy(TIMEOUT)).as("%s", fabric.lab().unhealthyNodes()).isTrue();
  }

  @Test
  @Order(4)
  void rejectsInvalidManifestWithoutChangingNodes() throws IOException {
    Await.sleep(Duration.ofSeconds(2));
    var before = fabric.settledOperations();
    int logged = fabric.log("cloud1").length();
    apply(COMMUNITIES.replace("[beijing.edge3, beijing.edge4]", "beijing.edge3"));
    var expected = List.of("communities.yaml:", "spec.members");
    assertThat(
            Await.until(
                TIMEOUT,
                () -> expected.stream().allMatch(fabric.log("cloud1").substring(logged)::contains)))
        .as("cloud1 logs the file and the invalid field")
        .isTrue();
    fabric.logMeasurement(
        "rejected: "
            + fabric
                .log("cloud1")
                .lines()
                .filter(line -> line.contains("communities.yaml:"))
                .toList());
    Await.sleep(Duration.ofSeconds(3));
    assertThat(fabric.operations()).isEqualTo(before);
    apply(COMMUNITIES);
    Await.sleep(Duration.ofSeconds(3));
    assertThat(fabric.operations()).as("after the fix").isEqualTo(before);
  }

  @Test
  @Order(5)
  void losesNoPacketsWhenAkkaClusterRestarts() throws IOException {
    assertThat(Await.until(TIMEOUT, FabricGuaranteesIT::allSeeAllUp))
        .as("%s", fabric.membersUp())
        .isTrue();
    var before = fabric.settledOperations();
    var pings = pingAllowedPairs();
    for (var node : List.of("edge1", "cloud1")) {
      long killed = System.nanoTime();
      assertThat(fabric.query(node, "restart-cluster")).contains("true");
      assertThat(Await.until(TIMEOUT, () -> hasRestartedCluster(node, killed) && allSeeAllUp()))
          .as("%s", fabric.membersUp())
          .isTrue();
      fabric.logMeasurement(
          "Akka cluster restart on %s: all members Up after %.1f s"
              .formatted(node, secondsSince(killed)));
    }
    fabric.assertNothingLost(pings);
    assertThat(fabric.operations()).isEqualTo(before);
  }

  @Test
  @Order(5)
  void logsNoWarningWhenAgentsRestart() {
    var before = fabric.loggedWarnings();
    for (var node : List.of("edge1", "cloud1")) {
      var process = fabric.lab().process(node);
      var agent = ProcessHandle.of(process.pid().orElseThrow()).orElseThrow();
      agent.destroy();
      assertThat(Await.until(TIMEOUT, () -> process.pid().isEmpty())).isTrue();
      process.start();
      fabric.awaitStable();
      assertThat(Await.until(TIMEOUT, FabricGuaranteesIT::allSeeAllUp)).isTrue();
    }

    assertThat(fabric.loggedWarnings()).isEqualTo(before);
    assertThat(fabric.lab().process("edge2").logTail(Integer.MAX_VALUE))
        .isNotEmpty()
        .noneMatch(line -> line.matches("\\S+ INFO +(a|akka)\\..*"));
  }

  private static boolean hasRestartedCluster(String node, long killed) {
    return fabric.status(node).document().get("uptimeSeconds") instanceof Map<?, ?> uptimes
        && uptimes.get("cluster") instanceof Number seconds
        && seconds.doubleValue() > 0
        && seconds.doubleValue() < secondsSince(killed);
  }

  private static boolean allSeeAllUp() {
    return fabric
        .membersUp()
        .equals(Map.of("cloud1", 1L, "edge1", 2L, "edge2", 2L, "edge3", 1L, "edge4", 1L));
  }

  @Test
  @Order(6)
  void recoversWhenIkeDaemonIsKilled() throws IOException {
    for (var target : List.of("edge4 direct", "edge4 charon", "cloud1 charon")) {
      var node = target.substring(0, target.indexOf(' '));
      var daemon = target.substring(target.indexOf(' ') + 1);
      var pings = new ArrayList<>(pingAllowedPairs());
      LabUnderTest.awaitAnswered(pings, TIMEOUT);
      var process = fabric.daemon(node, daemon);
      long killed = System.nanoTime();
      process.destroyForcibly();
      process.onExit().join();
      assertThat(Await.until(TIMEOUT, () -> fabric.isReplaced(process, node, daemon))).isTrue();
      LabUnderTest.awaitAnswered(pings, TIMEOUT);
      double answered = secondsSince(killed);
      fabric.awaitStable();
      double stableAfter = secondsSince(killed);
      Await.sleep(Duration.ofSeconds(1));
      var worst = Pinger.stop(pings).stream().mapToLong(PingReport::longestGapMillis).max();
      fabric.logMeasurement(
          ("%s killed: longest gap %d ms, all pings answered after %.1f s,"
                  + " stable after %.1f s")
              .formatted(target, worst.orElse(-1), answered, stableAfter));
    }
  }

  @Test
  @Order(7)
  void revertsTamperingAndKeepsForeignRules() {
    var foreign =
        List.of(
            "ip route add 198.51.100.0/24 via 192.168.50.1 metric 77",
            "ip route add 198.51.100.0/24 via 192.168.50.1 table 219",
            "ip rule add to 198.51.100.0/24 lookup main priority 77",
            "nft add table inet foreign",
            "nft add chain inet foreign there");
    foreign.forEach(line -> fabric.run("edge1", line.split(" ")));
    long timesAddedBefore = timesDirectRouteAdded("10.244.4.0/24");
    int driftsBefore = drifts("reconcile").size();
    var before = hostState();
    var chain = fabric.run("edge1", "nft", "list", "chain", "inet", "selvedge", "cleartext_guard");
    fabric.run("edge1", "nft", "flush", "chain", "inet", "selvedge", "cleartext_guard");
    fabric.run(
        "edge1", "ip", "route", "del", "unreachable", "10.244.0.0/16", "metric", "4278198272");
    fabric.run("edge1", "ip", "route", "del", "10.244.4.0/24", "table", "219");
    long tampered = System.nanoTime();
    Await.until(TIMEOUT, () -> hostState().equals(before));
    fabric.logMeasurement("tampering reverted after %.1f s".formatted(secondsSince(tampered)));
    assertThat(hostState()).isEqualTo(before);
    assertThat(chain).contains("clear_dropped");
    assertThat(drifts("reconcile"))
        .as("drift is logged for routes and for filter rules")
        .hasSizeGreaterThanOrEqualTo(driftsBefore + 2);
    assertThat(timesDirectRouteAdded("10.244.4.0/24")).isEqualTo(timesAddedBefore + 1);
    fabric.run("edge1", "nft", "delete", "table", "inet", "foreign");
  }

  /**
   * Matches the dynamic set elements that the filter adds for the addresses that it counts or
   * rate-limits.
   */
  private static final Pattern DYNAMIC_SET_ELEMENT =
      Pattern.compile("\\. [0-9a-f.:]+ counter|(?:^\\s*|\\{ )[0-9a-f.:]+ limit rate");

  /** Matches the text around a set element, which depends on the order of insertion. */
  private static final Pattern SET_PUNCTUATION =
      Pattern.compile("^\\s+(?:elements = \\{ )?|(?:,| })$");

  /** Returns the routes, routing rules and nftables tables of edge1, without counters. */
  private static Map<String, List<String>> hostState() {
    var all = new TreeMap<String, List<String>>();
    for (var command :
        List.of(
            "ip route show table main",
            "ip route show table 219",
            "ip rule",
            "nft -s list table inet selvedge",
            "nft list table inet foreign")) {
      all.put(
          command,
          fabric
              .run("edge1", command.split(" "))
              .lines()
              .filter(line -> !DYNAMIC_SET_ELEMENT.matcher(line).find())
              .map(line -> SET_PUNCTUATION.matcher(line).replaceAll(""))
              .sorted()
              .toList());
    }
    return all;
  }

  /**
   * Returns how often edge1 has added the route to a prefix, either to correct drift or as a new
   * path after verifying the path again.
   */
  private static long timesDirectRouteAdded(String prefix) {
    return Pattern.compile(
            "updating path routes: add \\[[^]]*route "
                + Pattern.quote(prefix + " table 219 dev ipsec1"))
        .matcher(fabric.log("edge1"))
        .results()
        .count();
  }

  private static List<String> drifts(String message) {
    return fabric
        .log("edge1")
        .lines()
        .filter(line -> line.contains("drift: ") && line.contains(message))
        .toList();
  }

  @Test
  @Order(8)
  void allReplicasOfScopeHaveSameDigest() {
    var byScope = new TreeMap<String, TreeMap<String, List<String>>>();
    for (var status : fabric.statuses()) {
      if (status.document().get("digests") instanceof Map<?, ?> digests) {
        digests.forEach((scope, digest) ->
            byScope
                .computeIfAbsent(scope.toString(), _ -> new TreeMap<>())
                .computeIfAbsent(digest.toString(), _ -> new ArrayList<>())
                .add(status.node()));
      }
    }
    assertThat(byScope).containsKeys("fabric", "community:line-1", "community:line-2");
    assertThat(byScope.getOrDefault("fabric", new TreeMap<>()).values())
        .containsExactly(List.of("cloud1", "edge1", "edge2", "edge3", "edge4"));
    assertThat(byScope.values()).allSatisfy(holders -> assertThat(holders).hasSize(1));
  }

  @Test
  @Order(9)
  void performsNoOperationsWhenIdle() throws IOException, InterruptedException {
    var before = fabric.settledOperations();
    Await.sleep(Duration.ofSeconds(20));
    assertThat(fabric.operations()).isEqualTo(before);
    for (var status : fabric.statuses()) {
      assertThat(status.tunnels())
          .filteredOn(tunnel -> !tunnel.ikeIds().isEmpty())
          .as("one IKE SA and one CHILD_SA per tunnel after all previous faults")
          .allSatisfy(tunnel -> assertThat(tunnel.ikeIds()).hasSize(1))
          .allSatisfy(tunnel -> assertThat(tunnel.childIds()).hasSize(1));
      var memory = fabric.lab().process(status.node()).residentMiB();
      fabric.logMeasurement(
          "%s: %d MiB resident (guarantee: 170 MiB on edges)".formatted(status.node(), memory));
      if (!status.node().equals("cloud1")) {
        assertThat(memory).isBetween(1L, MAX_RESIDENT_MIB);
      }
    }
    var command = new String[] {"lab", "status", "--lab", fabric.lab().name(), "-o", "json"};
    var statusCommand = ForkedSelvedge.start(directory.resolve("status"), command);
    assertThat(statusCommand.process().waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(JsonSchemas.violations("lab-status.schema.json", statusCommand.readOutput()))
        .isEmpty();
  }

  @Test
  @Order(10)
  void disconnectsRemovedNodeWithoutAffectingOthers() throws IOException {
    FIXTURE.discardAfterClass();
    var others = List.of(fabric.ping("edge1", "edge4"), fabric.ping("cloud1", "edge2"));
    var pings = List.of(fabric.ping("edge3", "edge4"), fabric.ping("cloud1", "edge3"));
    var digestsBefore = fabricDigests();
    LabUnderTest.awaitAnswered(others, TIMEOUT);
    LabUnderTest.awaitAnswered(pings, TIMEOUT);
    // From now on, edge4 can learn of the removal only from other edges.
    fabric.lab().cut(NetworkPartition.of("edge4", "cloud1"));
    apply(COMMUNITIES.replace("beijing.edge3, ", ""));
    var nodes = Files.readString(LabUnderTest.examples().resolve("nodes.yaml")).split("---\n");
    var remaining = new ArrayList<>(List.of(nodes));
    assertThat(remaining.removeIf(node -> node.contains("name: edge3"))).isTrue();
    var file = directory.resolve("nodes.yaml");
    Files.writeString(file, String.join("---\n", remaining));
    fabric.lab().applyManifests(file);
    var unreachableAfter = LabUnderTest.awaitUnanswered(pings, TIMEOUT);
    fabric.logMeasurement(
        "a removed node is unreachable after %d ms".formatted(unreachableAfter.toMillis()));
    pings.forEach(Pinger::close);
    assertThat(
            Await.until(
                TIMEOUT,
                () ->
                    List.of("cloud1", "edge4").stream()
                        .allMatch(node -> fabric.status(node).tunnel("edge3") == null)))
        .isTrue();
    assertThat(
            fabric.run(
                "cloud1",
                "swanctl",
                "--list-sas",
                "--uri",
                "unix://" + fabric.lab().files().resolve("nodes/cloud1/data/charon/charon.vici")))
        .contains("edge2")
        .doesNotContain("edge3");
    assertThat(Await.until(TIMEOUT, () -> fabricDigests().size() == 1)).isTrue();
    assertThat(fabricDigests())
        .as("the revocation has been replicated")
        .isNotEqualTo(digestsBefore);
    fabric.assertNothingLost(others);
  }

  /**
   * Returns the remaining nodes' digests of the fabric scope, which contains settings and
   * revocations. The set has one element when the nodes agree.
   */
  private static Set<String> fabricDigests() {
    var digests = new TreeSet<String>();
    for (var node : List.of("cloud1", "edge1", "edge2", "edge4")) {
      if (fabric.status(node).document().get("digests") instanceof Map<?, ?> scopeDigests) {
        digests.add(String.valueOf(scopeDigests.get("fabric")));
      }
    }
    return digests;
  }

  /** Starts pings between the pairs of pods that are allowed to communicate. */
  private static List<Pinger> pingAllowedPairs() {
    return List.of(
        fabric.ping("edge1", "edge2"),
        fabric.ping("edge1", "edge4"),
        fabric.ping("edge4", "edge2"),
        fabric.ping("edge3", "edge4"),
        fabric.ping("cloud1", "edge4"),
        fabric.ping("edge1", "cloud1"));
  }

  private void apply(String communities) throws IOException {
    var file = directory.resolve("communities.yaml");
    Files.writeString(file, communities);
    fabric.lab().applyManifests(file);
  }

  private static double secondsSince(long start) {
    return (System.nanoTime() - start) / 1e9;
  }

  private static final String COMMUNITIES = communities();

  private static String communities() {
    try {
      return Files.readString(LabUnderTest.examples().resolve("communities.yaml"));
    } catch (IOException missing) {
      throw new java.io.UncheckedIOException(missing);
    }
  }
}
