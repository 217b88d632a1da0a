// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.driver.testing.EchoServer;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.plan.IpResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the checks of egress, published ports and gossip against real firewall rules and routes.
 */
@Tag("kernel")
class HostChecksNetnsIT {

  private static final IpResource.ProbeNetns PROBE =
      new IpResource.ProbeNetns("cni0", new TreeSet<>(Set.of(Cidr.parse("10.244.1.0/24"))));

  private static final IpAddress OWN = IpAddress.parse("100.71.0.2");
  private static final IpAddress PEER = IpAddress.parse("100.71.0.1");

  private final NetworkNamespace pod = NetworkNamespace.create("checks");
  private final NetworkNamespace node = NetworkNamespace.create("checks");
  private final NetworkNamespace router = NetworkNamespace.create("checks");
  private final AtomicLong changes = new AtomicLong();
  private final List<Process> processes = new ArrayList<>();

  @BeforeEach
  void setUp() {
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

  private @Nullable Problem egress() throws IOException {
    return new EgressCheck(node.commands(), pod.commands(), changes::get, changes::get)
        .run(PROBE, Set.of(Cidr.parse("10.244.0.0/16")));
  }

  private void shell(String script) throws IOException {
    node.commands().run("", "bash", "-ec", script);
  }

  private void runFix(@Nullable Problem fault) throws IOException {
    shell(Objects.requireNonNull(fault).fix().split("run: ", 2)[1]);
  }

  @Test
  void egressNeedsNoResponsiveNetworkAndSendsOnlyOnePing() throws IOException {
    router.exec(
        "nft -f -",
        "table ip seen { chain in { type filter hook prerouting priority 0; counter drop; }; }");
    assertThat(egress()).as("the gateway ignores all packets").isNull();
    assertThat(router.exec("nft list table ip seen")).contains("packets 1 ");
    node.exec("ip route del default");
    assertThat(egress()).as("the site has no gateway").isNull();
    node.exec("ip link set eth0 down");
    assertThat(egress()).as("the site is disconnected").isNull();
    assertThat(node.exec("nft list tables")).doesNotContain("selvedge");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          iptables -P FORWARD DROP                                    | chain FORWARD of table ip filter (its policy)
          iptables -A FORWARD -o eth0 -p udp -j REJECT                | UDP packets from pods to the Internet
          ip route del default; iptables -A FORWARD -o eth0 -j DROP   | to the LAN 192.168.50.0/24
          iptables -A FORWARD -i eth0 -j DROP                         | replies from the LAN
          iptables-legacy -P FORWARD DROP                             | by iptables-legacy
          sysctl -qw net.ipv4.conf.eth0.forwarding=0                  | eth0/forwarding=1
          """)
  void reportsBlockedEgressWithWorkingFix(String change, String cause) throws IOException {
    shell(change);
    var fault = egress();
    assertThat(fault).asString().contains(cause);
    runFix(fault);
    assertThat(egress()).isNull();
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
    assertThat(egress()).asString().contains("not masqueraded");
    assertThat(router.exec("nft list table ip seen"))
        .as("no packet leaves the host with a pod's address")
        .contains("packets 0 ");
    node.exec("ip rule add iif cni0 prohibit");
    assertThat(egress()).asString().contains("does not route the packets of pods");
  }

  @Test
  void reportsHostPortWhoseConnectionsAreAllDropped() throws IOException {
    var check = new PublishedPortCheck(node.commands(), changes::get, changes::get, changes::get);
    Runnable connect = () -> router.inside(() -> EchoServer.connect(null, "192.168.50.11", 8088));
    node.exec("iptables -t nat -A PREROUTING -p tcp --dport 8088 -j DNAT --to 10.244.1.254:80");
    assertThat(check.run("cni0")).isNull();
    connect.run();
    assertThat(check.run("cni0")).isNull();

    node.exec("iptables -A FORWARD -i eth0 -j DROP");
    connect.run();
    assertThat(check.run("cni0")).as("other connections to the port have passed").isNull();
    changes.incrementAndGet();
    var fault = check.run("cni0");
    assertThat(fault)
        .asString()
        .contains("port 80/tcp of pod 10.244.1.254", "FORWARD of table ip filter");

    runFix(fault);
    changes.incrementAndGet();
    assertThat(check.run("cni0")).isNull();
    connect.run();
    assertThat(check.run("cni0")).isNull();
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
    var fault = gossip();
    assertThat(fault).asString().contains(cause);
    runFix(fault);
    assertThat(gossip()).isNull();
  }

  @Test
  void reportsRoutingTableThatDivertsGossip() throws IOException {
    startGossip();
    shell("ip route add 100.64.0.0/10 dev eth0 table 52; ip rule add priority 100 lookup 52");
    assertThat(gossip()).asString().contains("table 52 routes fabric addresses to eth0");
  }

  @ParameterizedTest
  @CsvSource({"-o eth0", "-i eth0"})
  void reportsForwardChainThatDropsConnectionsToEdges(String match) throws IOException {
    node.exec("iptables -t nat -F"); // Traffic to edges is not masqueraded.
    router.exec("ip route add 10.244.1.0/24 via 192.168.50.11");
    var check = new PodForwardingCheck(node.commands(), changes::get, () -> 0);
    var edges = Set.of(Cidr.parse("192.168.50.0/24"), Cidr.parse("fd00:1::/64"));
    assertThat(check.run(edges)).isNull();
    var ping = new ArrayList<>(pod.commands().prefix());
    ping.addAll(List.of("fping", "--quiet", "--loop", "--period=200", "192.168.50.1"));
    processes.add(new ProcessBuilder(ping).start());
    var once = "fping --retry=0 --timeout=300 192.168.50.1";
    assertThat(pod.succeeds(once)).isTrue();
    assertThat(check.run(edges)).isNull();

    shell("iptables -N cali-fw; iptables -A FORWARD -j cali-fw; iptables -A cali-fw -j DROP");
    assertThat(pod.succeeds(once)).isFalse();
    assertThat(check.run(edges)).as("a NetworkPolicy drops the packets").isNull();

    shell("iptables -F; iptables -A FORWARD %s -j DROP".formatted(match));
    changes.incrementAndGet();
    assertThat(pod.succeeds(once)).isFalse();
    await().untilAsserted(() -> assertThat(check.run(edges)).asString().contains("chain FORWARD"));
    runFix(check.run(edges));
    assertThat(pod.succeeds(once)).isTrue();
    assertThat(check.run(edges)).isNull();
  }

  private void startGossip() throws IOException {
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

  private @Nullable Problem gossip() throws IOException {
    return new GossipFirewallCheck(
            node.commands(), new StatusRegistry(), changes::get, changes::get)
        .run(OWN, Cidr.parse("100.71.0.0/16"), 7946, List.of(PEER));
  }
}
