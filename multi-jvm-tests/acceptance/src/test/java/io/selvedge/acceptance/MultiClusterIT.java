// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static io.selvedge.acceptance.ExampleClusters.PROGRESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.devtools.DevTools;
import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.DigResult;
import io.selvedge.lab.JvmCommand;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.ProcessRunner;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.testkit.SharedFixture;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the three clusters of {@code examples/multi-cluster} as pods see them: joining, shared
 * Communities, global Services, the loss of a cluster and the end of a membership. No test may
 * cause a clear-text packet. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@SharesFixture("example-clusters")
@ResourceLock("large-lab")
class MultiClusterIT {
  @RegisterExtension static final SharedFixture<ExampleClusters> FIXTURE = ExampleClusters.shared();

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String WEB = "web.default.svc.global";
  private static final String STOCK = "stock.default.svc.global";
  private static final Map<String, String> CLUSTER_BY_POD_PREFIX =
      Map.of("bj", "beijing", "sh", "shanghai", "sz", "suzhou");

  private static MultiClusterLab lab;

  @TempDir private Path directory = Path.of("");

  @BeforeAll
  static void up() {
    lab = FIXTURE.get().lab();
  }

  @AfterEach
  void sentNoClearText() {
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  @Test
  @Order(1)
  void joinsRunningClustersWithoutLosingPackets() {
    assertThat(FIXTURE.get().isJoined()).as("an earlier test has joined the members").isFalse();
    try (var host = ping("bj-edge", "bj-cloud");
        var member = ping("sh-edge", "sh-cloud")) {
      LabUnderTest.awaitAnswered(List.of(host, member), TIMEOUT);
      connect();
      assertNothingLost(host, member);
    }
    assertThat(lab.selvedge("beijing", "cluster", "list")).contains("shanghai", "suzhou");
    assertThat(lab.selvedge("suzhou", "cluster", "list")).contains("beijing");
  }

  /** The pairs with sz-cloud show that the member behind NAT works in both directions. */
  @Test
  @Order(2)
  void connectsMembersOfSharedCommunityWithTheirOwnAddresses() throws IOException {
    connect();
    var shop = List.of("bj-cloud", "sh-cloud", "sh-edge", "sz-cloud");
    for (var community : List.of(shop, List.of("bj-edge", "sh-edge"))) {
      for (var to : community) {
        assertSeesSourceAddresses(to, community);
      }
    }
  }

  @Test
  @Order(2)
  void deliversNothingBetweenPodsWithoutSharedCommunity() {
    connect();
    assertThat(delivers("bj-edge", "sh-edge")).as("an allowed pair").isTrue();
    for (var other : List.of("sh-cloud", "sz-cloud")) {
      assertThat(delivers("bj-edge", other)).as("to %s", other).isFalse();
      assertThat(delivers(other, "bj-edge")).as("from %s", other).isFalse();
    }
  }

  /** The agent bypasses a routing rule by itself, unless the rule is first or between its own. */
  @ParameterizedTest
  @Order(2)
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          edge1  | ip rule %s pref 1 to %s blackhole   | add | del | a routing rule
          cloud1 | ip rule %s pref 208 to %s prohibit  | add | del | a routing rule
          edge1  | iptables %s FORWARD -d %s -j DROP   | -I  | -D  | (iptables) blocks other clusters
          """)
  void doctorNamesHostRuleThatBlocksOnlyAnotherCluster(
      String node, String rule, String add, String delete, String cause) {
    connect();
    var cluster = lab.cluster("shanghai");
    var host = cluster.netns(node);
    var remote = "10.244.0.0/16";
    var arguments =
        List.of("doctor", "--config=" + cluster.files().resolve("nodes/cloud1/node.conf"));
    var command =
        cluster.netns("cloud1").command(JvmCommand.of(DevTools.class.getName(), arguments));
    Supplier<String> doctor = () -> ProcessRunner.run(command, "").out();
    assertThat(doctor.get()).doesNotContain("in another cluster", cause);
    host.runOrThrow(rule.formatted(add, remote).split(" ", -1));
    try {
      Await.until(TIMEOUT, () -> doctor.get().contains(cause));
      assertThat(doctor.get()).contains("other cluster", cause);
    } finally {
      host.runOrThrow(rule.formatted(delete, remote).split(" ", -1));
    }
    Await.until(TIMEOUT, () -> !doctor.get().contains(cause));
    assertThat(doctor.get()).doesNotContain("in another cluster", cause);
  }

  @Test
  @Order(3)
  void resolvesAllNameForms() {
    connect();
    for (var client : List.of("sh-edge", "sh-cloud")) {
      for (var pod : List.of("bj-cloud", "sz-cloud")) {
        var cluster = clusterOf(pod);
        awaitServedBy(client, cluster + "." + WEB, pod);
        awaitServedBy(client, "web.default.%s.global".formatted(cluster), pod);
        awaitResolves(client, cluster + "." + STOCK, pod);
        awaitResolves(client, "stock.default.%s.global".formatted(cluster), pod);
        awaitResolves(client, pod + "." + cluster + "." + STOCK, pod);
      }
    }
    awaitResolves("bj-edge", "sh-edge.shanghai." + STOCK, "sh-edge");
    assertThat(DigResult.query(netns("sh-edge"), "shanghai." + WEB).status()).isEqualTo("NXDOMAIN");
  }

  @Test
  @Order(3)
  void prefersOwnClusterAndThenOwnRegion() {
    connect();
    awaitServedBy("sh-edge", WEB, "sz-cloud");
    awaitServedBy("bj-edge", WEB, "bj-cloud");
    awaitServedBy("sz-cloud", WEB, "sz-cloud");
    for (var pod : List.of("bj-cloud", "sh-edge", "sz-cloud")) {
      awaitEqual(
          "the first address for " + pod,
          List.of(address(pod)),
          () -> resolve(pod, STOCK).stream().limit(1).toList());
    }
  }

  @Test
  @Order(4)
  void failsOverToNextClusterAndBack() {
    connect();
    awaitServedBy("sh-edge", WEB, "sz-cloud");
    var client = client("sh-edge", resolve("sh-edge", WEB).getFirst());
    lab.host().cut(NetworkPartition.of("suzhou", null));
    var start = PROGRESS.elapsed();
    awaitEqual("the pod at the same ClusterIP", "bj-cloud", client::once);
    PROGRESS.print(
        "FIGURE failover took %d ms".formatted(PROGRESS.elapsed().minus(start).toMillis()));
    lab.host().healAll();
    awaitServedBy("sh-edge", WEB, "sz-cloud");
  }

  @Test
  @Order(5)
  void membersStayConnectedAndFollowMovedPodWithoutHost() {
    connect();
    awaitServedBy("sh-edge", WEB, "sz-cloud");
    try (var members = ping("sh-edge", "sz-cloud")) {
      lab.host().cut(NetworkPartition.of("beijing", null));
      awaitDisconnected("sh-edge", "bj-cloud");
      lab.members().forEach(MultiClusterIT::awaitHostDown);
      LabUnderTest.awaitAnswered(List.of(members), TIMEOUT);
      assertNothingLost(members);
    }
    var before = address("sz-cloud");
    lab.cluster("suzhou").faultInjector().restart("sz-cloud", null, true);
    assertThat(address("sz-cloud")).isNotEqualTo(before);
    awaitResolves("sh-edge", "suzhou." + STOCK, "sz-cloud");
    awaitServedBy("sh-edge", WEB, "sz-cloud");
    lab.host().healAll();
    awaitResolves("bj-cloud", "suzhou." + STOCK, "sz-cloud");
  }

  @Test
  @Order(6)
  void hostRemovesMemberWhichJoinsAgain() {
    connect();
    lab.selvedge("beijing", "cluster", "remove", "suzhou");
    awaitDisconnected("sz-cloud", "bj-cloud", "sh-edge");
    awaitServedBy("sh-edge", WEB, "bj-cloud");
    awaitResolves("sh-edge", "suzhou." + STOCK);
    lab.join("suzhou", TIMEOUT);
    lab.awaitConnected(TIMEOUT);
    awaitServedBy("sh-edge", WEB, "sz-cloud");
  }

  @Test
  @Order(7)
  void memberLeavesWithoutHostAndJoinsAgain() {
    connect();
    lab.host().cut(NetworkPartition.of("beijing", null));
    lab.selvedge("shanghai", "cluster", "leave");
    awaitDisconnected("sh-edge", "sz-cloud");
    lab.host().healAll();
    awaitEqual("delivery between the others", true, () -> delivers("sz-cloud", "bj-cloud"));
    awaitDisconnected("sh-edge", "bj-cloud", "bj-edge");
    lab.join("shanghai", TIMEOUT);
    lab.awaitConnected(TIMEOUT);
  }

  private static void connect() {
    FIXTURE.get().connect();
  }

  private void assertSeesSourceAddresses(String to, List<String> clients) throws IOException {
    var server =
        netns(to)
            .start(
                directory.resolve("server.log"),
                "socat",
                "TCP4-LISTEN:9090,reuseaddr,fork",
                "SYSTEM:echo $SOCAT_PEERADDR");
    try {
      for (var from : clients) {
        awaitEqual(
            "the address of %s as seen by %s".formatted(from, to),
            address(from),
            new ServiceConnectionTester(netns(from), address(to), 9090)::once);
      }
    } finally {
      server.destroyForcibly().onExit().join();
    }
  }

  private static boolean delivers(String from, String to) {
    return delivers(netns(from), address(from), netns(to), address(to));
  }

  /** Returns whether a ping arrives at a pod, even if the reply is dropped. */
  static boolean delivers(Netns from, String source, Netns to, String destination) {
    to.nft(
        """
        table ip arrivals
        delete table ip arrivals
        table ip arrivals { chain input { type filter hook input priority 0; ip saddr %s icmp type echo-request counter; }; }
        """
            .formatted(source));
    from.run("ping", "-n", "-c", "3", "-i", "0.2", "-W", "1", destination);
    return !to.runOrThrow("nft", "list", "table", "ip", "arrivals").contains("packets 0");
  }

  /** Waits until every node of a member has detected the loss of the host. */
  private static void awaitHostDown(String member) {
    var cluster = lab.cluster(member);
    for (var node : cluster.topology().nodes()) {
      awaitEqual(
          "the state of the host on %s of %s".formatted(node.name(), member),
          List.of("down"),
          () ->
              cluster.requireStatus(node.name()).document().get("clusters") instanceof List<?> all
                  ? all.stream()
                      .map(each -> (Map<?, ?>) each)
                      .filter(each -> "beijing".equals(each.get("name")))
                      .map(each -> String.valueOf(each.get("state")))
                      .toList()
                  : List.of());
    }
  }

  private static void awaitDisconnected(String pod, String... others) {
    for (var other : others) {
      awaitEqual(
          "delivery between %s and %s".formatted(pod, other),
          false,
          () -> delivers(pod, other) || delivers(other, pod));
    }
  }

  /** Waits until a name resolves to one ClusterIP, and only the given pod responds there. */
  private static void awaitServedBy(String from, String name, String pod) {
    awaitEqual(
        "the pods that serve %s for %s".formatted(name, from),
        Set.of(pod),
        () -> {
          var addresses = resolve(from, name);
          return addresses.size() == 1 && addresses.getFirst().startsWith("10.96.")
              ? client(from, addresses.getFirst()).responders(4)
              : addresses;
        });
  }

  private static void awaitResolves(String from, String name, String... pods) {
    awaitEqual(
        "the addresses of %s for %s".formatted(name, from),
        List.of(pods).stream().map(MultiClusterIT::address).toList(),
        () -> resolve(from, name));
  }

  private static void awaitEqual(String description, Object expected, Supplier<Object> actual) {
    if (!Await.until(TIMEOUT, () -> expected.equals(actual.get()))) {
      assertThat(actual.get()).as(description).isEqualTo(expected);
    }
  }

  private static void assertNothingLost(Pinger... pingers) {
    assertThat(Pinger.stop(List.of(pingers)))
        .allSatisfy(report -> {
          assertThat(report.sent()).as("%s", report).isPositive();
          assertThat(report.lostAt()).as("%s", report).isEmpty();
        });
  }

  private static List<String> resolve(String from, String name) {
    return DigResult.query(netns(from), name).values();
  }

  private static ServiceConnectionTester client(String from, String clusterIp) {
    return new ServiceConnectionTester(netns(from), clusterIp, 80);
  }

  private static Pinger ping(String from, String to) {
    return Pinger.start(from + "->" + to, netns(from), null, address(to));
  }

  private static String clusterOf(String pod) {
    return Objects.requireNonNull(CLUSTER_BY_POD_PREFIX.get(pod.substring(0, 2)));
  }

  private static Netns netns(String pod) {
    return lab.cluster(clusterOf(pod)).netns(pod);
  }

  private static String address(String pod) {
    return lab.cluster(clusterOf(pod)).podAddress(pod);
  }
}
