// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.hostport.HostPortRestorer;
import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.RequiredTraffic;
import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.health.HostRoutesCheck.TestFlow;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.testkit.FirewallTestHost;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checks of the host's firewall and routes against real firewalls and routing rules. */
@Tag("kernel")
class HostChecksNetnsIT {

  private static final NodeNetworkPlan PLAN = new SmallFabric("100.71.0.0/16", 2).plan(1);
  private static final IpAddress PROBE = IpAddress.parse("10.244.1.254");

  private static final IpAddress OWN = IpAddress.parse("100.71.0.2");
  private static final IpAddress PEER = IpAddress.parse("100.71.0.1");

  private final NetworkNamespace pod = NetworkNamespace.create("checks");
  private final NetworkNamespace node = NetworkNamespace.create("checks");
  private final NetworkNamespace router = NetworkNamespace.create("checks");
  private final AtomicLong changes = new AtomicLong();
  private final List<Process> processes = new ArrayList<>();

  private final NodeStatusRegistry status = new NodeStatusRegistry();
  private final FirewallDropLog drops = new FirewallDropLog(() -> {});
  private final List<TestFlow> extraFlows = new ArrayList<>();
  private @TempDir Path directory;
  private HostChecks.Dependencies deps;
  private HostRoutesCheck routes;
  private FirewallCheck firewall;

  @BeforeEach
  void setUp() throws IOException {
    createChecks("");
    NetworkNamespace.wire(pod, "eth0", node, "cni0");
    NetworkNamespace.wire(node, "eth0", router, "lan");
    pod.exec("ip address add 10.244.1.254/24 dev eth0");
    pod.exec("ip route add default via 10.244.1.1");
    router.exec("ip address add 192.168.50.1/24 dev lan");
    node.exec("ip address add 10.244.1.1/24 dev cni0");
    node.exec("ip address add 192.168.50.11/24 dev eth0");
    node.exec("ip route add default via 192.168.50.1");
    node.exec("sysctl -qw net.ipv4.ip_forward=1");
    node.exec("iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE");
  }

  @AfterEach
  void tearDown() {
    processes.forEach(Process::destroy);
    pod.close();
    node.close();
    router.close();
  }

  private void createChecks(String disabled) throws IOException {
    var config =
        "selvedge.node { name = e, data-dir = /d, enrollment = /e, disabled-checks = \"%s\" }"
            .formatted(disabled);
    var settings = NodeSettings.load(Files.writeString(directory.resolve("node.conf"), config));
    var host = node.commands();
    routes =
        new HostRoutesCheck(host, status, settings.disabledChecks(), changes::get, () -> false);
    var hostPorts =
        new HostPortRestorer(
            host, settings.services().cniResults(), List.of(), directory, directory);
    deps =
        new HostChecks.Dependencies(
            host,
            pod.commands(),
            changes::get,
            changes::get,
            changes::get,
            drops,
            hostPorts,
            true,
            settings,
            status);
    firewall = new FirewallCheck(deps, routes::routed, changes::incrementAndGet);
  }

  /** Runs both checks as after a change of the firewall, and returns the first problem. */
  private @Nullable Problem check() throws IOException {
    var flows =
        new ArrayList<>(routes.egressFlows(PROBE, "cni0", Set.of(Cidr.parse("10.244.0.0/16"))));
    flows.addAll(extraFlows);
    var routeFault = routes.run(flows);
    return routeFault != null ? routeFault : firewall.run(PLAN);
  }

  private String describe(@Nullable Problem fault) {
    return fault == null ? "" : fault + " " + fault.details();
  }

  private void shell(String script) throws IOException {
    node.commands().run("", "bash", "-ec", script);
  }

  private void runFix(@Nullable Problem fault) throws IOException {
    shell(Objects.requireNonNull(fault).fix().split("run: ", 2)[1]);
  }

  @ParameterizedTest
  @CsvSource({"-4, veth7", "-4, pods", "-6, veth7"})
  void reportsDefaultRouteThroughInterfaceOfPods(String family, String device) throws IOException {
    shell(
        "ip link add pods up type bridge; ip link add veth7 up master pods type veth peer name p7;"
            + " ip link set p7 up");
    assertThat(routes.findDefaultRouteToPods("pods")).isNull();

    shell("ip %s route prepend default dev %s".formatted(family, device));

    assertThat(describe(routes.findDefaultRouteToPods("pods")))
        .contains("through " + device, "NetworkInterfaceBlacklist");
  }

  @Test
  void egressNeedsNoResponsiveNetworkAndSendsOnlyOnePing() throws IOException {
    router.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority 0; counter drop; }; }");
    assertThat(check()).as("the gateway ignores all packets").isNull();
    assertThat(router.exec("nft list table ip seen")).contains("packets 1 ");
    node.exec("ip route del default");
    assertThat(check()).as("the site has no gateway").isNull();
    node.exec("ip link set eth0 down");
    assertThat(check()).as("the site is disconnected").isNull();
    assertThat(node.exec("nft list tables")).doesNotContain("selvedge-check", "selvedge-trace");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          iptables -P FORWARD DROP                                    | chain FORWARD of table ip filter (its policy)
          iptables -A FORWARD -o eth0 -p udp -j REJECT                | drops udp packets from 10.244.1.254
          ip route del default; iptables -A FORWARD -o eth0 -j DROP   | to 192.168.50.254
          iptables -A FORWARD -i eth0 -j DROP                         | icmp packets from 192.168.50.1
          iptables-legacy -P FORWARD DROP                             | firewall (iptables-legacy) blocks egress
          iptables -t mangle -A PREROUTING -i cni0 -j DROP            | iptables -t mangle -I PREROUTING
          sysctl -qw net.ipv4.conf.eth0.forwarding=0                  | eth0/forwarding=1
          """)
  void reportsBlockedEgressWithWorkingFix(String change, String cause) throws IOException {
    shell(change);
    var fault = check();
    assertThat(describe(fault)).contains(cause);
    runFix(fault);
    assertThat(check()).isNull();
  }

  /** Selvedge's own packet filter is absent, so only the firewall can stop the outsider. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
"""
firewalld               | start-firewalld
firewalld               | sed -i s/=nftables/=iptables/ /etc/firewalld/firewalld.conf && start-firewalld
ufw                     | ufw --force enable
iptables                | iptables -A FORWARD -j REJECT --reject-with icmp-host-prohibited; iptables -P INPUT DROP
iptables-legacy         | iptables-legacy -P FORWARD DROP; iptables-legacy -P INPUT DROP
nftables table inet fw  | for h in input forward; do nft "add table inet fw; add chain inet fw $h { type filter hook $h priority 0; policy drop; }"; done
""")
  void oneCommandRepairsFirewallAndAdmitsNoOutsider(String name, String enable) throws Exception {
    startGossip();
    router.exec("ip route add 10.244.1.0/24 via 192.168.50.11");
    try (var host = new FirewallTestHost(node.path());
        var _ = listen(router, 7);
        var _ = listen(pod, 7);
        var _ = listen(node, 7);
        var _ = listen(node, 53)) {
      assertThat(connects(router, "10.244.1.254", 7)).isTrue();
      host.run(enable + " && conntrack --flush");
      node.exec("iptables -t nat -F");
      node.exec(
          "nft -f -",
          "table ip own { chain nat { type nat hook postrouting priority 100; oif eth0 masquerade;"
              + " }; }");
      var fault = Objects.requireNonNull(check());
      assertThat(fault.message())
          .matches("the host's firewall \\(%s\\) blocks (gossip, )?egress".formatted(name));

      host.run(fault.fix().substring("run: ".length()) + " && conntrack --flush");

      assertThat(check()).isNull();
      assertThat(connects(pod, "192.168.50.1", 7)).isTrue();
      assertThat(connects(pod, "10.244.1.1", 53)).isTrue();
      assertThat(connects(pod, "10.244.1.1", 7)).isFalse();
      assertThat(connects(router, "192.168.50.11", 53)).isFalse();
      assertThat(connects(router, "10.244.1.254", 7)).isFalse();
    }
  }

  private static ServerSocket listen(NetworkNamespace namespace, int port) throws IOException {
    return namespace.commands().call(() -> new ServerSocket(port));
  }

  private static boolean connects(NetworkNamespace from, String address, int port)
      throws IOException {
    var script = ": </dev/tcp/%s/%d".formatted(address, port);
    return from.commands().attempt("timeout", "1", "bash", "-c", script).exit() == 0;
  }

  @Test
  void disabledEgressIsNeitherReportedNorOpened() throws IOException {
    node.exec("iptables -P FORWARD DROP");
    assertThat(describe(check())).contains("add egress to disabled-checks");
    createChecks("egress");
    assertThat(check()).isNull();

    var drop = new Drop("ip filter", "FORWARD", "FORWARD", "its policy");
    drops.set("peers", List.of(new BlockedTraffic(RequiredTraffic.PODS, "pings", drop)));
    runFix(check());
    assertThat(node.exec("iptables -S FORWARD")).contains("-s 10.244.0.0/16 -d 10.244.0.0/16");
    assertThat(connect(pod, "192.168.50.1", 7)).isEqualTo(EchoServer.TIMED_OUT);
  }

  private static String connect(NetworkNamespace from, String address, int port) {
    return from.inside(() -> EchoServer.connect(null, address, port));
  }

  @ParameterizedTest
  @CsvSource({
    "true,  432000 60 0,   86400 3600 1",
    "true,  600 60 0,      86400 3600 1",
    "true,  172800 7200 1, 172800 7200 1",
    "true,  432000 3600 1, 432000 3600 1",
    "false, 432000 60 0,   432000 60 0"
  })
  void tunesConntrackInPlaceOfKubeProxyAndKeepsRaisedValues(
      boolean proxies, String before, String after) throws IOException {
    var sysctl = "net.netfilter.nf_conntrack_tcp_";
    var names = "%stimeout_established %1$stimeout_close_wait %1$sbe_liberal".formatted(sysctl);
    node.exec(
        "sysctl -qw "
            + (names + " ")
                .replace(" ", "=%s ")
                .strip()
                .formatted((Object[]) before.split(" ", -1)));
    var plan = new SmallFabric("127.0.81.0/24", 2).plan(1);

    assertThat(node.commands().call(ConntrackUsage::read)).isNotNull();
    assertThat(
            node.commands().call(() -> new ConntrackCheck(proxies, ConntrackUsage::read).run(plan)))
        .isNull();
    assertThat(node.exec("sysctl -n " + names)).isEqualToNormalizingWhitespace(after);
  }

  @Test
  void reportsEgressWithoutMasqueradeOrRoute() throws IOException {
    router.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority 0; counter drop; }; }");
    node.exec("iptables -t raw -A PREROUTING -i cni0 -j NOTRACK");
    assertThat(check()).asString().contains("not masqueraded");
    assertThat(router.exec("nft list table ip seen"))
        .as("no packet leaves the host with a pod's address")
        .contains("packets 0 ");
    node.exec("ip rule add iif cni0 prohibit");
    assertThat(check())
        .asString()
        .contains("a routing rule of this host rejects packets to the Internet");
  }

  @Test
  void reportsHostPortWhoseConnectionsAreAllDropped() throws IOException {
    var revision = new AtomicLong();
    firewall = new FirewallCheck(deps, List::of, revision::get);
    node.exec("iptables -t nat -A PREROUTING -p tcp --dport 8088 -j DNAT --to 10.244.1.254:80");
    assertThat(firewall.run(PLAN)).isNull();
    assertThat(connect(router, "192.168.50.11", 8088)).isEqualTo(EchoServer.REFUSED);
    assertThat(firewall.run(PLAN)).isNull();

    node.exec("iptables -A FORWARD -j DROP");
    assertThat(connect(router, "192.168.50.11", 8088)).isEqualTo(EchoServer.TIMED_OUT);
    assertThat(firewall.run(PLAN)).as("other connections to the port have passed").isNull();
    revision.incrementAndGet();
    var fault = firewall.run(PLAN);
    assertThat(describe(fault))
        .contains("TCP port 80 of the pod 10.244.1.254", "FORWARD of table ip filter");

    runFix(fault);
    revision.incrementAndGet();
    assertThat(firewall.run(PLAN)).isNull();
    assertThat(connect(router, "192.168.50.11", 8088)).isEqualTo(EchoServer.REFUSED);
    assertThat(firewall.run(PLAN)).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          iptables -N ts-input; iptables -A INPUT -j ts-input; iptables -A ts-input -s 100.64.0.0/10 ! -i tailscale0 -j DROP | chain ts-input
          iptables -A OUTPUT -p udp --dport 7946 -j DROP | chain OUTPUT
          """)
  void reportsRuleThatDropsGossipWithWorkingFix(String change, String cause) throws IOException {
    startGossip();
    shell(change);
    var fault = check();
    assertThat(describe(fault)).contains("blocks gossip", cause);
    runFix(fault);
    assertThat(check()).isNull();
  }

  @Test
  void reportsRoutingTableThatDivertsGossip() throws IOException {
    startGossip();
    shell("ip route add 100.64.0.0/10 dev eth0 table 52; ip rule add priority 100 lookup 52");
    assertThat(check())
        .asString()
        .contains("table 52 routes packets to fabric addresses through eth0");
  }

  @ParameterizedTest
  @CsvSource({"-o eth0", "-i eth0"})
  void reportsForwardChainThatDropsConnectionsToEdges(String match) throws IOException {
    node.exec("iptables -t nat -F"); // Traffic to edges is not masqueraded.
    router.exec("ip route add 10.244.1.0/24 via 192.168.50.11");
    var check = new FirewallCheck(deps, List::of, changes::get);
    var edges = Set.of(Cidr.parse("192.168.50.0/24"), Cidr.parse("fd00:1::/64"));
    assertThat(check.observeConnectionsTo(edges, false)).isEmpty();
    var ping = new ArrayList<>(pod.commands().prefix());
    ping.addAll(List.of("fping", "--quiet", "--loop", "--period=200", "192.168.50.1"));
    processes.add(new ProcessBuilder(ping).start());
    var once = "fping --retry=0 --timeout=300 192.168.50.1";
    assertThat(pod.succeeds(once)).isTrue();
    assertThat(check.observeConnectionsTo(edges, false)).isEmpty();

    shell("iptables -N cali-fw; iptables -A FORWARD -j cali-fw; iptables -A cali-fw -j DROP");
    assertThat(pod.succeeds(once)).isFalse();
    assertThat(check.observeConnectionsTo(edges, false))
        .as("a NetworkPolicy drops the packets")
        .isEmpty();

    shell("iptables -F; iptables -A FORWARD %s -j DROP".formatted(match));
    changes.incrementAndGet();
    assertThat(pod.succeeds(once)).isFalse();
    await()
        .untilAsserted(() ->
            assertThat(check.observeConnectionsTo(edges, true))
                .asString()
                .contains("chain FORWARD"));
    shell("iptables -F");
    assertThat(pod.succeeds(once)).isTrue();
    assertThat(check.observeConnectionsTo(edges, false)).isEmpty();
  }

  private void startGossip() throws IOException {
    extraFlows.add(
        new TestFlow(RequiredTraffic.GOSSIP, "fabric addresses", new Flow(OWN, PEER), null, null));
    NetworkNamespace.wire(node, "ipsec0", router, "tunnel");
    node.exec("ip address add " + OWN + "/16 dev ipsec0");
    router.exec("ip address add " + PEER + "/16 dev tunnel");
    for (var sender : Map.of(node, PEER, router, OWN).entrySet()) {
      var command = new ArrayList<>(sender.getKey().commands().prefix());
      var script = "while sleep 0.3; do echo >/dev/udp/$0/7946; done 2>/dev/null";
      command.addAll(List.of("bash", "-c", script, sender.getValue().toString()));
      processes.add(new ProcessBuilder(command).start());
    }
  }
}
