// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolverSettings;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.ResolvConfReader;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.service.DnsNatTable;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the path of pods' DNS queries through real NAT rules and host firewalls. */
@Tag("kernel")
class PodDnsNetnsIT {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final NodeDnsServerAddresses PATH =
      new NodeDnsServerAddresses(
          List.of(Cidr.parse("10.244.1.0/24"), Cidr.parse("fd44::/64")),
          List.of(IpAddress.parse("169.254.25.10"), IpAddress.parse("fd00::25:10")),
          List.of(IpAddress.parse("10.96.0.10"), IpAddress.parse("fd96::a")));

  private final NetworkNamespace node = NetworkNamespace.create("pod-dns");
  private final NetworkNamespace pod = NetworkNamespace.create("pod-dns");
  private final ProbePodNamespace probePod = new ProbePodNamespace(node.commands(), pod.name());
  private final PodDnsProbe probe = new PodDnsProbe(node.commands(), probePod);
  private final DnsNatTable table = new DnsNatTable(node.commands());
  private final BlockingQueue<DnsServer.Status> statuses = new LinkedBlockingQueue<>();
  private final List<DnsServer> servers = new ArrayList<>();

  @TempDir private Path root = Path.of("");

  @BeforeEach
  void start() throws Exception {
    Stream.of(node, pod)
        .forEach(each -> each.exec("sysctl -q -w net.ipv6.conf.default.accept_dad=0"));
    NetworkNamespace.wire(node, "cni0", pod, "eth0");
    node.ip(
        """
        address add 10.244.1.1/24 dev cni0
        address add fd44::1/64 dev cni0
        address add 100.71.0.11/32 dev lo
        address add 169.254.25.10/32 dev lo
        address add fd00::25:10/128 dev lo
        route add 10.96.0.0/16 dev cni0 src 100.71.0.11
        """);
    var probes =
        PATH.pods().stream().map(each -> Objects.requireNonNull(each.probeAddress())).toList();
    pod.ip(
        """
        address add %s/24 dev eth0
        address add %s/64 dev eth0
        route add default via 10.244.1.1
        route add ::/0 via fd44::1
        """
            .formatted(probes.getFirst(), probes.getLast()));
    var fabric = new SmallFabric("127.0.87.0/24", 1);
    var facts =
        new ServiceDnsSnapshot(
            TrustedServices.NONE,
            fabric.view(),
            fabric.plan(1),
            Map.of(),
            TrustedServiceExports.NONE);
    // The server accepts queries from the addresses in its zone settings.
    var admitted = Stream.concat(PATH.servers().stream(), probes.stream()).toList();
    var zones = new DnsZoneSettings(DomainName.parse("cluster.local"), 30, admitted);
    var settings =
        new DnsServer.Settings(
            new ResolverSettings(zones, Map.of(), Duration.ZERO, false, 0, 0),
            root,
            Path.of("/resolv.conf"),
            false,
            TIMEOUT,
            Duration.ofMillis(200));
    servers.add(node.inside(() -> new DnsServer(settings, facts, (_, now) -> statuses.add(now))));
    servers
        .getFirst()
        .serve(
            facts,
            PATH.servers().stream()
                .map(each -> new InetSocketAddress(each.toInetAddress(), 53))
                .map(each -> new DnsServer.ListenEndpoint(each, false))
                .collect(Collectors.toSet()));
    servers.getFirst().log(0).get(); // waits until the server has processed the endpoints
    statuses.clear();
    assertThat(statuses.take().bindErrors()).isEmpty();
    table.apply(PATH, false);
  }

  @AfterEach
  void stop() {
    servers.forEach(DnsServer::close);
    node.close();
    pod.close();
  }

  @Test
  void answersPodsAndHostDespiteForeignNatRules() throws IOException {
    for (var chain : List.of("PREROUTING", "OUTPUT")) {
      for (var protocol : List.of("udp", "tcp")) {
        var rule = " -t nat -A %s -p %s --dport 53 -j DNAT --to ".formatted(chain, protocol);
        node.exec("iptables" + rule + "10.244.1.77");
        node.exec("iptables-legacy" + rule + "10.244.1.77");
        node.exec("ip6tables" + rule + "fd44::77");
      }
    }
    node.exec(
        "nft -f -",
        """
        table ip early { chain capture { type nat hook prerouting priority -197;
          udp dport 53 dnat to 10.244.1.77; }; }
        """);
    assertThat(probe.firstFailure(PATH, QUERY_TIMEOUT, true)).isNull();
    for (var server : List.of("@169.254.25.10", "@10.96.0.10", "@10.96.0.10 +tcp")) {
      assertThat(node.exec("dig +short TXT dns-version.cluster.local " + server)).contains("1.1.0");
    }

    table.apply(NodeDnsServerAddresses.NONE, false);
    assertThat(probe.firstFailure(PATH, QUERY_TIMEOUT, true)).isNotNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
"""
nft 'table inet fw { chain in { type filter hook input priority 0; meta l4proto udp reject; }; }'   | chain in of table inet fw
nft 'table ip6 fw { chain out { type filter hook output priority 0; tcp sport 53 drop; }; }'        | chain out of table ip6 fw
iptables -P INPUT DROP                                                                              | chain INPUT of table ip filter (its policy)
iptables -A INPUT -p tcp -j REJECT                                                                  | chain INPUT of table ip filter (rule
iptables-legacy -P INPUT DROP                                                                       | chain INPUT of table iptables-legacy
""")
  void leavesDropByFirewallToTheFirewallCheck(String firewall, String cause) throws IOException {
    node.commands().run("", "sh", "-c", firewall);
    var blocked = new ArrayList<BlockedTraffic>();

    assertThat(diagnose(blocked)).isNull();
    assertThat(blocked).singleElement().asString().contains("DNS", cause);
  }

  @Test
  void statesThatOtherCausesAreUnknown() throws IOException {
    node.exec("ip address del 169.254.25.10/32 dev lo");
    var problem = Objects.requireNonNull(diagnose(new ArrayList<>()));
    assertThat(problem)
        .hasToString("pods get no answer from UDP port 53 at 169.254.25.10; the cause is unknown");
    assertThat(problem.details()).contains("the host needs the address 169.254.25.10");
  }

  @Test
  void repairsRulesAndReportsFaultUntilQueriesAreAnswered() {
    var problems = new ActiveProblems();
    node.exec("iptables -P INPUT DROP");
    var timeout = Duration.ofMillis(300);
    var drops = new FirewallDropLog(() -> {});
    try (var monitor =
        new PodDnsRedirectManager(
            node.commands(), probePod, drops, problems, () -> 0, timeout, timeout)) {
      monitor.setListening(true);
      monitor.update(PATH);
      assertThat(monitor.check()).startsWith("pods get no answer");
      await().atMost(TIMEOUT).until(() -> !drops.all().isEmpty());
      assertThat(problems.all()).isEmpty();

      node.exec("ip address del 169.254.25.10/32 dev lo");
      node.exec("nft flush ruleset");
      monitor.onTableChange();
      await()
          .atMost(TIMEOUT.multipliedBy(2))
          .until(() ->
              problems.faults().containsKey(PodDnsRedirectManager.PATH_FAULT)
                  && drops.all().isEmpty());

      node.exec("ip address add 169.254.25.10/32 dev lo");
      await().atMost(TIMEOUT).until(() -> problems.faults().isEmpty());
      assertThat(monitor.check()).isNull();
    }
  }

  @Test
  void acceptsAnotherServerOnlyAtAddressOfKubeDns() throws Exception {
    var cache = IpAddress.parse("10.96.0.10");
    var host = node.commands();
    node.exec("ip address add 10.96.0.10/32 dev lo");
    node.exec("iptables -t raw -A PREROUTING -d 10.96.0.10 -p udp -j NOTRACK");
    try (var socket = host.call(() -> new DatagramSocket(53, cache.toInetAddress()))) {
      Thread.ofVirtual().start(() -> echo(socket));

      assertThat(probe.firstFailure(PATH, QUERY_TIMEOUT, true)).isNull();
      var own = new NodeDnsServerAddresses(PATH.pods(), List.of(cache), List.of());
      assertThat(probe.firstFailure(own, QUERY_TIMEOUT, true))
          .extracting(PodDnsProbe.Failure::foreign)
          .isEqualTo(true);
    }
  }

  private static void echo(DatagramSocket socket) {
    try {
      while (true) {
        var packet = new DatagramPacket(new byte[512], 512);
        socket.receive(packet);
        socket.send(packet);
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  @Test
  void usesUpstreamsOfSystemdResolvedIfItsStubDoesNotListen() throws IOException {
    node.exec("iptables -t nat -A OUTPUT -p udp --dport 53 -j DNAT --to 10.244.1.77");
    Files.writeString(
        Files.createDirectories(root.resolve("run/systemd/resolve")).resolve("resolv.conf"),
        "nameserver 192.0.2.53");
    Files.writeString(root.resolve("resolv.conf"), "nameserver 127.0.0.53");

    await()
        .atMost(TIMEOUT)
        .until(() -> statuses.take().upstreams().containsKey(ResolvConfReader.parse("192.0.2.53")));
  }

  private @Nullable Problem diagnose(List<BlockedTraffic> blocked) throws IOException {
    return probe.diagnose(
        PATH, Objects.requireNonNull(probe.firstFailure(PATH, QUERY_TIMEOUT, true)), blocked);
  }
}
