// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.driver.nft.NftPacketTracer.FlowResult;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a packet trace reports the firewall chain that drops a packet, at any netfilter hook,
 * and that the trace leaves no table on the host.
 */
@Tag("kernel")
class NftPacketTracerNetnsIT {
  private static final Flow PINGS =
      new Flow(IpAddress.parse("192.0.2.2"), IpAddress.parse("192.0.2.1"));

  private final NetworkNamespace node = NetworkNamespace.create("machine-t");
  private final NetworkNamespace peer = NetworkNamespace.create("machine-t");

  @BeforeEach
  void setUp() {
    NetworkNamespace.wire(node, "eth0", peer, "eth0");
    node.exec("ip address add 192.0.2.1/24 dev eth0");
    peer.exec("ip address add 192.0.2.2/24 dev eth0");
    node.exec("ip route add default via 192.0.2.2");
  }

  @AfterEach
  void tearDown() {
    assertThat(node.exec("nft list tables")).doesNotContain("selvedge");
    node.close();
    peer.close();
  }

  private FlowResult tracePings() throws IOException {
    var trace = new NftPacketTracer(node.commands());
    var ping = "fping --quiet --count=4 --period=250 192.0.2.1";
    return trace.trace(List.of(PINGS), () -> peer.succeeds(ping)).of(PINGS);
  }

  @Test
  void tracesDeliveredPacket() throws IOException {
    assertThat(tracePings()).isEqualTo(new FlowResult(true, false, true, "eth0", null, null));
  }

  /** Calico marks every packet that reaches the end of the FORWARD chain. */
  @Test
  void reportsPolicyAndRuleThatDropMarkedPacket() throws IOException {
    node.exec("iptables -A INPUT -j MARK --or-mark 0x10000");
    node.exec("iptables -P INPUT DROP");
    assertThat(tracePings().dropped()).hasToString("chain INPUT of table ip filter (its policy)");

    node.exec("iptables -A INPUT -j DROP");
    assertThat(tracePings().dropped())
        .asString()
        .startsWith("chain INPUT of table ip filter (rule");
  }

  @Test
  void reportsBaseChainThatLeadsToTheDrop() throws IOException {
    runInShell("iptables -N sub; iptables -A INPUT -j sub; iptables -A sub -j DROP");
    assertThat(tracePings().dropped())
        .extracting(Drop::baseChain, Drop::chain)
        .containsExactly("INPUT", "sub");
  }

  /** Users paste the suggested command into a shell, so it must work unchanged. */
  @Test
  void suggestedRouteLookupWorks() throws IOException {
    var trail = tracePings();
    node.exec("sysctl -qw net.ipv4.ip_forward=1");
    var forwarded = new Flow(PINGS.from(), IpAddress.parse("198.51.100.1"));
    assertThat(runInShell(forwarded.routeGet(trail.inputDevice()))).contains("via 192.0.2.2");
  }

  private String runInShell(String command) throws IOException {
    return node.commands().run("", "bash", "-c", command);
  }

  @Test
  void reportsSourceNatOfPacketsEnteringTunnel() throws IOException {
    NetworkNamespace.wire(node, "ipsec0", peer, "far");
    node.exec("ip route add 198.51.100.0/24 dev ipsec0");
    node.exec("iptables -t nat -A POSTROUTING -j MASQUERADE");
    var out = new Flow(PINGS.to(), IpAddress.parse("198.51.100.1"));
    var underlayFlow = PINGS.reversed();
    var trails =
        new NftPacketTracer(node.commands())
            .trace(
                List.of(out, underlayFlow),
                () ->
                    node.succeeds(
                        "fping --quiet --count=4 --period=250 --src=192.0.2.1 198.51.100.1"
                            + " 192.0.2.2"));
    assertThat(trails.of(out).dropped()).asString().startsWith("chain POSTROUTING of table ip nat");
    assertThat(trails.of(underlayFlow).dropped()).isNull();
  }

  @Test
  void reportsDropAtIngressHook() throws IOException {
    node.exec(
        "nft -f -",
        """
        table netdev guard {
        	chain in {
        		type filter hook ingress device "eth0" priority 0
        		ip protocol icmp drop
        	}
        }
        """);
    var trail = tracePings();
    assertThat(trail.left()).isFalse();
    assertThat(trail.dropped()).asString().startsWith("chain in of table netdev guard");
  }

  @Test
  void reportsFirewallThatDropsIke() throws IOException {
    node.exec(
        "nft -f -",
        """
        table inet guard {
        	chain out {
        		type filter hook output priority 0
        		udp dport 500 drop
        	}
        }
        """);
    var trace = new NftPacketTracer(node.commands());
    var trails = trace.trace(List.of(), () -> node.succeeds("bash -c echo>/dev/udp/192.0.2.2/500"));
    assertThat(trails.droppedIke().values())
        .singleElement()
        .asString()
        .startsWith("chain out of table inet guard");
  }
}
