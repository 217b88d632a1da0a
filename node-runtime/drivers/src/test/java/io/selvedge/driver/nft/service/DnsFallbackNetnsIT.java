// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsFallbackPlan;
import io.selvedge.plan.service.DnsFallbackPlan.Redirect;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the DNS fallback rules in the kernel, for a pod and its host, over UDP and TCP and in both
 * IP families. Requires root.
 */
@Tag("kernel")
class DnsFallbackNetnsIT {
  private static final List<IpAddress> DNS = addresses("169.254.25.10", "fd00::25:10");
  private static final List<IpAddress> GATEWAYS = addresses("10.244.1.1", "fd00:1::1");
  private static final List<IpAddress> SERVERS = addresses("10.244.0.1", "fd00:2::1");
  private static final IpAddress KUBE_DNS = IpAddress.parse("10.96.0.10");
  private static final List<IpAddress> QUERIED = List.of(DNS.get(0), DNS.get(1), KUBE_DNS);
  private static final DnsFallbackPlan REDIRECT =
      new DnsFallbackPlan(
          "cni0",
          DNS,
          List.of(
              new Redirect(DNS.get(0), SERVERS.get(0), DnsFallbackPlan.PORT, GATEWAYS.get(0)),
              new Redirect(DNS.get(1), SERVERS.get(1), DnsFallbackPlan.PORT, GATEWAYS.get(1)),
              new Redirect(KUBE_DNS, SERVERS.get(0), DnsFallbackPlan.PORT, GATEWAYS.get(0))),
          List.of());

  private final NetworkNamespace pod = NetworkNamespace.create("gap-pod");
  private final NetworkNamespace node = NetworkNamespace.create("gap-node");
  private final NetworkNamespace connector = NetworkNamespace.create("gap-connector");
  private final DnsFallbackTable table = newTable();
  private final List<AutoCloseable> local = new ArrayList<>();
  private final List<AutoCloseable> remote = new ArrayList<>();
  private final List<DatagramSocket> reused = new ArrayList<>();

  @BeforeEach
  void connect() throws IOException {
    for (var each : List.of(pod, node, connector)) {
      each.exec("sysctl -w net.ipv6.conf.default.accept_dad=0");
    }
    node.exec("sysctl -w net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1");
    NetworkNamespace.wire(pod, "eth0", node, "cni0");
    NetworkNamespace.wire(node, "ipsec0", connector, "ipsec0");
    pod.ip(
        """
        address add 10.244.1.2/24 dev eth0
        address add fd00:1::2/64 dev eth0
        route add default via 10.244.1.1
        route add default via fd00:1::1
        """);
    node.ip(
        """
        address add 10.244.1.1/24 dev cni0
        address add fd00:1::1/64 dev cni0
        address add 169.254.25.10/32 dev lo
        address add fd00::25:10/128 dev lo
        address add 10.244.0.2/24 dev ipsec0
        address add fd00:2::2/64 dev ipsec0
        route add 10.96.0.0/16 dev ipsec0
        """);
    connector.ip(
        """
        address add 10.244.0.1/24 dev ipsec0
        address add fd00:2::1/64 dev ipsec0
        route add 10.244.1.0/24 via 10.244.0.2
        route add fd00:1::/64 via fd00:2::2
        """);
    serve(connector, SERVERS, DnsFallbackPlan.PORT, "connector", remote);
    for (var client : List.of(pod, node)) {
      QUERIED.forEach(address -> reused.add(inside(client, () -> udp(address))));
    }
    var pods = List.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("fd00:1::/64"));
    new DnsNatTable(node.commands())
        .apply(new NodeDnsServerAddresses(pods, DNS, List.of(KUBE_DNS)), false);
    table.apply(REDIRECT);
    start();
  }

  @AfterEach
  void delete() throws Exception {
    close(local);
    close(remote);
    reused.forEach(DatagramSocket::close);
    List.of(pod, node, connector).forEach(NetworkNamespace::close);
  }

  @Test
  void redirectsEveryQueryFromCleanStopUntilNextStart() throws Exception {
    assertThat(responders()).containsExactly("local");

    signal(DnsFallbackTable::sendStop);
    assertThat(responders()).as("while the server drains").containsExactly("connector");
    close(local);
    assertThat(responders()).containsExactly("connector");
    assertThat(table.timeSinceHeartbeat()).isNull();

    start();
    assertThat(responders()).containsExactly("local");
  }

  @Test
  void redirectsAfterCrashAndRemembersLastHeartbeat() throws Exception {
    assertThat(responders()).containsExactly("local");

    close(local);

    assertThat(responders()).containsExactly("connector");
    Thread.sleep(2_000);
    var successor = newTable();
    successor.apply(REDIRECT);
    assertThat(successor.timeSinceHeartbeat())
        .isBetween(Duration.ofSeconds(2), Duration.ofSeconds(60));
  }

  @Test
  void redirectsRetryOfHostAfterCrash() throws Exception {
    close(local);

    assertThat(query(reused.getLast())).isEqualTo("timeout");
    assertThat(query(reused.getLast())).isEqualTo("connector");
  }

  @Test
  void redirectsRetryToKubeDnsAddressAfterCrash() throws Exception {
    var socket = reused.get(QUERIED.indexOf(KUBE_DNS));
    assertThat(query(socket)).isEqualTo("local");
    close(local);

    assertThat(query(socket)).isEqualTo("timeout");
    assertThat(query(socket)).isEqualTo("connector");
  }

  @Test
  void reachesConnectorThatMapsItsGatewayToItsHostAddress() throws Exception {
    connector.exec(
        "nft -f -",
        """
        table ip hosts { chain arriving { type nat hook prerouting priority -95;
          dnat to 192.0.2.1; }; }
        """);
    new DnsFallbackTable(connector.commands())
        .apply(new DnsFallbackPlan("", List.of(), List.of(), SERVERS));
    close(local);

    assertThat(responders()).containsExactly("connector");
  }

  @Test
  void redirectsWhileServerIsHung() throws Exception {
    assertThat(responders()).containsExactly("local");

    node.exec("nft flush set " + NftTableName.DNS_FALLBACK.fullName() + " alive");
    assertThat(responders()).containsExactly("connector");

    signal(DnsFallbackTable::sendHeartbeat);
    assertThat(responders()).containsExactly("local");
  }

  @Test
  void redirectsBeforeGlibcRetriesWithDefaultTimeout() throws Exception {
    table.remove();
    new DnsFallbackTable(node.commands()).apply(REDIRECT);
    signal(DnsFallbackTable::sendHeartbeat);

    Thread.sleep(5_000);

    assertThat(responders()).containsExactly("connector");
  }

  @Test
  void sendsPodsToSuccessorThatSendsNoHeartbeats() throws Exception {
    close(local);
    assertThat(responders()).containsExactly("connector");

    serve(node, DNS, 53, "older release", local);

    assertThat(query(reused.getFirst())).isEqualTo("older release");
    assertThat(node.exec("nft list set " + NftTableName.DNS_FALLBACK.fullName() + " watched"))
        .doesNotContain("elements");
  }

  @Test
  void bypassesAnotherProgramOnWildcardAddress() throws Exception {
    close(local);
    serve(node, addresses("::"), 53, "dnsmasq", local);

    assertThat(responders()).containsExactly("connector");
  }

  @Test
  void dropsInsteadOfRejectingIfNoServerRuns() throws Exception {
    new DnsFallbackTable(connector.commands())
        .apply(new DnsFallbackPlan("", List.of(), List.of(), SERVERS));
    close(local);
    assertThat(responders()).containsExactly("connector");
    close(remote);
    assertThat(query(reused.getFirst())).isEqualTo("timeout");

    table.apply(new DnsFallbackPlan("cni0", DNS, List.of(), List.of()));
    assertThat(query(reused.getFirst())).isEqualTo("timeout");
    assertThat(inside(pod, () -> queryOverTcp(DNS.getFirst()))).isEqualTo("timeout");

    table.apply(DnsFallbackPlan.NONE);
    assertThat(query(reused.getFirst())).isEqualTo("rejected");
  }

  @Test
  void repairsOnlyChangedRules() throws Exception {
    signal(DnsFallbackTable::sendHeartbeat);
    assertThat(table.apply(REDIRECT)).isFalse();

    node.exec("nft flush chain " + NftTableName.DNS_FALLBACK.fullName() + " to_server");
    assertThat(table.apply(REDIRECT)).isTrue();

    node.exec("nft -f -", "flush ruleset\n" + node.exec("nft list ruleset"));
    close(local);
    assertThat(responders()).containsExactly("connector");
    table.remove();
    assertThat(node.exec("nft list tables")).doesNotContain(NftTableName.DNS_FALLBACK.shortName());
  }

  /** Returns a table whose flags do not expire during a test. */
  private DnsFallbackTable newTable() {
    return new DnsFallbackTable(node.commands(), Duration.ofHours(1), Duration.ofHours(1));
  }

  private void start() {
    serve(node, DNS, 53, "local", local);
    signal(DnsFallbackTable::sendHeartbeat);
  }

  private interface Signal {
    void send() throws IOException;
  }

  private void signal(Signal signal) {
    inside(
        node,
        () -> {
          signal.send();
          return true;
        });
  }

  /** Returns the results of all kinds of queries, which the pod sends first. */
  private Set<String> responders() {
    var results = new TreeSet<String>();
    for (var client : List.of(pod, node)) {
      for (var address : QUERIED) {
        try (var socket = inside(client, () -> udp(address))) {
          results.add(query(socket));
        }
        results.add(inside(client, () -> queryOverTcp(address)));
      }
    }
    reused.forEach(socket -> results.add(query(socket)));
    return results;
  }

  private static DatagramSocket udp(IpAddress address) throws IOException {
    var socket = new DatagramSocket();
    socket.connect(address.toInetAddress(), 53);
    socket.setSoTimeout(2_000);
    return socket;
  }

  private static String query(DatagramSocket socket) {
    var packet = new DatagramPacket(new byte[64], 64);
    try {
      socket.send(packet);
      socket.receive(packet);
      return new String(packet.getData(), 0, packet.getLength(), UTF_8);
    } catch (IOException failed) {
      return failed instanceof SocketTimeoutException ? "timeout" : "rejected";
    }
  }

  private static String queryOverTcp(IpAddress address) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.toInetAddress(), 53), 2_000);
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException failed) {
      return failed instanceof SocketTimeoutException ? "timeout" : "rejected";
    }
  }

  /** Answers every datagram and connection with the given name. */
  private static void serve(
      NetworkNamespace host,
      List<IpAddress> addresses,
      int port,
      String name,
      List<AutoCloseable> opened) {
    for (var address : addresses) {
      var at = new InetSocketAddress(address.toInetAddress(), port);
      var udp = inside(host, () -> new DatagramSocket(at));
      var tcp = inside(host, () -> new ServerSocket(port, 8, at.getAddress()));
      opened.add(
          repeatUntilClosed(
              udp,
              () -> {
                var packet = new DatagramPacket(new byte[64], 64);
                udp.receive(packet);
                packet.setData(name.getBytes(UTF_8));
                udp.send(packet);
              }));
      opened.add(
          repeatUntilClosed(
              tcp,
              () -> {
                try (var connection = tcp.accept()) {
                  connection.getOutputStream().write(name.getBytes(UTF_8));
                }
              }));
    }
  }

  private static AutoCloseable repeatUntilClosed(AutoCloseable socket, Signal answer) {
    var thread =
        Thread.ofPlatform()
            .start(() -> {
              try {
                while (true) {
                  answer.send();
                }
              } catch (IOException closed) {
                // The test has stopped this server.
              }
            });
    return () -> {
      socket.close();
      thread.join();
    };
  }

  private static void close(List<AutoCloseable> opened) throws Exception {
    while (!opened.isEmpty()) {
      opened.removeLast().close();
    }
  }

  private static <T> T inside(NetworkNamespace namespace, Callable<T> task) {
    return namespace.inside(() -> {
      try {
        return task.call();
      } catch (Exception failed) {
        throw new IllegalStateException(failed);
      }
    });
  }

  private static List<IpAddress> addresses(String... texts) {
    return List.of(texts).stream().map(IpAddress::parse).toList();
  }
}
