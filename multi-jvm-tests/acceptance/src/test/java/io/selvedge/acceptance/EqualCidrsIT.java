// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.lab.Await;
import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.GlobalServiceClient;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.MultiClusterLab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.ServiceConnectionTester;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests the three clusters of {@code examples/equal-cidrs}, which all use 10.42.0.0/16 and
 * 10.43.0.0/16. Each has one pod, and the three pods have the same address. No test may cause a
 * clear-text packet. Requires root.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
@ExtendWith(FixtureResetExtension.class)
@ResourceLock("large-lab")
class EqualCidrsIT {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(200);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int SOCKET_TIMEOUT_MILLIS = 60_000;
  private static final int PORT = 9090;
  private static final String HQ = "hq";
  private static final String NORTH = "north";
  private static final String SOUTH = "south";
  private static final List<String> CLUSTERS = List.of(HQ, NORTH, SOUTH);
  private static final ProgressPrinter PROGRESS = new ProgressPrinter(System.out);
  private static final LabLifecycleManager SESSION = LabLifecycleManager.of("equal", PROGRESS);

  private static MultiClusterLab lab;

  /** Checks the packets from the pod of one cluster to the pod of another. */
  private interface PairCheck {
    void run(String from, String to) throws Exception;
  }

  /** A TCP connection between two pods. */
  private record Connection(Socket client, Socket server) implements AutoCloseable {
    static Connection open(String from, String to) throws IOException {
      try (var listener = pod(to).inside(() -> new ServerSocket(PORT))) {
        var client = pod(from).inside(() -> new Socket(address(from, to), PORT));
        listener.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
        return new Connection(client, listener.accept());
      }
    }

    void assertTransfers(int bytes) throws Exception {
      byte[] data = randomBytes(bytes);
      var sent =
          new FutureTask<>(() -> {
            client.getOutputStream().write(data);
            return true;
          });
      Thread.ofPlatform().daemon().start(sent);
      server.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
      assertThat(Arrays.mismatch(server.getInputStream().readNBytes(bytes), data))
          .as("the first byte that differs")
          .isEqualTo(-1);
      assertThat(sent.get()).isTrue();
    }

    @Override
    public void close() throws IOException {
      client.close();
      server.close();
    }
  }

  @BeforeAll
  static void up() {
    SESSION.down();
    var example = LabUnderTest.checkout().resolve("examples/equal-cidrs");
    lab = SESSION.upClusters(example, START_TIMEOUT);
    lab.awaitHealthy(START_TIMEOUT);
    lab.members().forEach(member -> PROGRESS.print(lab.join(member, TIMEOUT)));
    lab.awaitConnected(START_TIMEOUT);
  }

  @AfterAll
  static void down() {
    SESSION.down();
  }

  @AfterEach
  void sentNoClearText() {
    lab.host().healAll();
    var counters = lab.counters().read();
    assertThat(ClearTextCounters.total(counters)).as("clear text: %s", counters).isZero();
  }

  @Test
  @Order(1)
  void podsWithTheSameAddressConnectOverTcp() throws Exception {
    forEachPair((from, to) -> {
      assertThat(lab.cluster(to).podAddress(to + "-pod")).isEqualTo("10.42.0.2");
      try (var connection = Connection.open(from, to)) {
        assertThat(connection.server().getInetAddress()).isEqualTo(address(to, from));
        connection.assertTransfers(100_000);
      }
    });
  }

  @Test
  @Order(1)
  void datagramsArriveIntactWithAndWithoutFragments() throws Exception {
    forEachPair((from, to) -> {
      // The ping teaches the pod the overlay's MTU, which would cost the first datagram.
      ping(from, to, "-Mdo", "-s1340");
      try (var in = pod(to).inside(() -> new DatagramSocket(PORT));
          var out = pod(from).inside(DatagramSocket::new)) {
        in.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
        for (int size : List.of(1, 9_001)) {
          out.send(new DatagramPacket(randomBytes(size), size, address(from, to), PORT));
          var received = new DatagramPacket(new byte[size], size);
          in.receive(received);
          assertThat(received.getData()).isEqualTo(randomBytes(size));
          assertThat(received.getAddress()).isEqualTo(address(to, from));
        }
      }
    });
  }

  @Test
  @Order(1)
  void portUnreachableReachesTheSocket() throws Exception {
    forEachPair((from, to) -> {
      try (var socket = pod(from).inside(DatagramSocket::new)) {
        socket.connect(address(from, to), 9);
        socket.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
        socket.send(new DatagramPacket(new byte[3], 3));
        assertThatThrownBy(() -> socket.receive(new DatagramPacket(new byte[1], 1)))
            .as("from %s to %s", from, to)
            .isInstanceOf(PortUnreachableException.class);
      }
    });
  }

  /** The path has three nodes if it includes the edge of north, and two otherwise. */
  @Test
  @Order(1)
  void lastNodeReportsAnExpiredTtlWithTheAddressThatWorksLocally() throws Exception {
    forEachPair((from, to) -> {
      var gateway = address(from, to).getHostAddress().replaceFirst("\\.2$", ".1");
      assertThat(ping(from, to, from.equals(NORTH) || to.equals(NORTH) ? "-t3" : "-t2"))
          .contains("From %s icmp_seq=1 Time to live exceeded".formatted(gateway));
    });
  }

  /**
   * The receiver's node has the small MTU, so its errors pass the translation. The MTU shrinks
   * after the handshake, because the node would otherwise clamp the segment size.
   */
  @Test
  @Order(2)
  void largeTransfersDiscoverASmallerPathMtu() throws Exception {
    forEachPair((from, to) -> {
      var node = lab.cluster(to).netns(to.equals(NORTH) ? "edge1" : "cloud1");
      var route = "route %s 10.42.0.2 dev cni0 mtu lock 1100";
      try (var connection = Connection.open(from, to)) {
        node.ip(List.of(route.formatted("add")));
        try {
          connection.assertTransfers(8 << 20);
          assertThat(pod(from).runOrThrow("ip", "route", "get", address(from, to).getHostAddress()))
              .contains("mtu 1100");
          pod(from).ip(List.of("route flush cache"));
          assertThat(ping(from, to, "-Mdo", "-s1200"))
              .contains("Frag needed and DF set (mtu = 1100)");
        } finally {
          node.ip(List.of(route.formatted("del")));
          pod(from).ip(List.of("route flush cache"));
        }
      }
    });
  }

  @Test
  @Order(2)
  void globalServiceNamesLeadToThePodOfEachCluster() throws Exception {
    forEachPair((from, to) -> {
      var client = new GlobalServiceClient(lab.cluster(from), from + "-pod");
      assertThat(client.awaitServedBy(to + ".web.default.svc.global", to + "-pod"))
          .startsWith("10.43.");
      client.awaitFirstAddress(
          to + ".stock.default.svc.global", address(from, to).getHostAddress());
      client.awaitServedBy("web.default.svc.global", from + "-pod");
    });
  }

  @Test
  @Order(2)
  void onlyTheConnectorsOfTheNewcomersTranslate() {
    for (var cluster : CLUSTERS) {
      for (var node : lab.cluster(cluster).topology().nodes()) {
        var rules = lab.cluster(cluster).netns(node.name()).runOrThrow("nft", "list", "ruleset");
        assertThat(rules.contains("addr set "))
            .as("%s of %s rewrites addresses", node.name(), cluster)
            .isEqualTo(!cluster.equals(HQ) && node.name().startsWith("cloud"));
      }
    }
  }

  @Test
  @Order(3)
  void hostRelaysBetweenTwoClustersThatTranslate() throws Exception {
    lab.host().cut(NetworkPartition.of(NORTH, SOUTH));
    Await.require(
        TIMEOUT,
        "south does not use the host as a relay",
        () ->
            String.valueOf(lab.cluster(SOUTH).requireStatus("cloud1").document().get("clusters"))
                .contains("state=relayed"));
    awaitNewConnections("the members are separated");
  }

  /** The edge uses one of the two connectors, so one of the two failures moves its traffic. */
  @Test
  @Order(4)
  void newAndExistingConnectionsWorkAfterEachConnectorFails() throws Exception {
    var north = lab.cluster(NORTH);
    awaitNewConnections("all nodes work");
    try (var upload = Connection.open(NORTH, HQ);
        var download = Connection.open(SOUTH, NORTH)) {
      for (var connector : List.of("cloud1", "cloud2")) {
        north.cut(NetworkPartition.of(connector, null));
        awaitNewConnections(connector + " is cut off");
        upload.assertTransfers(100_000);
        download.assertTransfers(100_000);
        north.healAll();
        lab.awaitHealthy(START_TIMEOUT);
      }
    }
  }

  private static void awaitNewConnections(String situation) throws Exception {
    var start = PROGRESS.elapsed();
    forEachPair((from, to) -> {
      var tester = new ServiceConnectionTester(pod(from), address(from, to).getHostAddress(), 8080);
      if (!Await.until(TIMEOUT, () -> tester.once().equals(to + "-pod"))) {
        assertThat(tester.once()).as("from %s when %s", from, situation).isEqualTo(to + "-pod");
      }
    });
    PROGRESS.print(
        "FIGURE %s: all pairs connected after %d ms"
            .formatted(situation, PROGRESS.elapsed().minus(start).toMillis()));
  }

  private static void forEachPair(PairCheck check) throws Exception {
    for (var from : CLUSTERS) {
      for (var to : CLUSTERS) {
        if (!from.equals(to)) {
          check.run(from, to);
        }
      }
    }
  }

  /** Sends one echo request, and returns the output of ping. */
  private static String ping(String from, String to, String... options) {
    var command = Stream.of("ping", "-n", "-c1", "-W5", address(from, to).getHostAddress());
    return pod(from).run(Stream.concat(command, Stream.of(options)).toArray(String[]::new)).out();
  }

  private static byte[] randomBytes(int count) {
    byte[] data = new byte[count];
    new Random(count).nextBytes(data);
    return data;
  }

  private static Netns pod(String cluster) {
    return lab.cluster(cluster).netns(cluster + "-pod");
  }

  /** Returns the address at which one cluster reaches the pod of another. */
  private static InetAddress address(String from, String to) {
    return InetAddress.ofLiteral(lab.podAddress(from, to, to + "-pod"));
  }
}
