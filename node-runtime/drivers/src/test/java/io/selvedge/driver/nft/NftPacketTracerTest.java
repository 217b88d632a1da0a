// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.IpAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the parsing of {@code nft monitor trace} output. */
class NftPacketTracerTest {
  private static final Flow OUTBOUND = flow("10.244.1.254", "10.244.4.254");

  private static Flow flow(String from, String to) {
    return new Flow(IpAddress.parse(from), IpAddress.parse(to));
  }

  @Test
  void followsEachPacketFromItsFirstChain() {
    var trails =
        NftPacketTracer.read(
            """
            trace id 11 inet selvedge-trace prerouting packet: iif "cni0" ether saddr 2:1 ip saddr 10.244.1.254 ip daddr 10.244.4.254 ip protocol icmp
            trace id 11 inet selvedge-trace prerouting policy accept
            trace id 22 inet selvedge-trace prerouting packet: iif "ipsec1" ip saddr 10.244.4.254 ip daddr 10.244.1.254 ip protocol icmp
            trace id 11 inet selvedge-trace forward packet: iif "cni0" oif "ipsec1" ip saddr 10.244.1.254 ip daddr 10.244.4.254 ip protocol icmp
            trace id 22 ip filter FORWARD packet: iif "ipsec1" oif "cni0" ip saddr 10.244.4.254 ip daddr 10.244.1.254 ip protocol icmp
            trace id 22 ip filter FORWARD rule ip protocol icmp drop (verdict drop)
            trace id 11 inet selvedge-trace postrouting packet: oif "ipsec1" ip saddr 10.244.1.254 ip daddr 10.244.4.254 ip protocol icmp
            """
                .lines()
                .toList(),
            _ -> false);
    var outbound = trails.of(OUTBOUND);
    assertThat(outbound.left()).isTrue();
    assertThat(outbound.device()).isEqualTo("ipsec1");
    assertThat(outbound.dropped()).isNull();
    var inbound = trails.of(OUTBOUND.reversed());
    assertThat(inbound.seen()).isTrue();
    assertThat(inbound.left()).isFalse();
    assertThat(inbound.dropped())
        .hasToString("chain FORWARD of table ip filter (rule 'ip protocol icmp drop')");
    assertThat(outbound.inputDevice()).isEqualTo("cni0");
    assertThat(inbound.inputDevice()).isEqualTo("ipsec1");
    assertThat(trails.of(flow("10.1.1.1", "10.1.1.2")).seen()).isFalse();
    assertThat(trails.ike()).isEmpty();
  }

  @Test
  void blamesLegacyIptablesOnlyForCompleteTracesThatEndInAHook() {
    var lines =
        """
        trace id 1 inet selvedge-trace forward packet: iif "cni0" oif "ipsec1" ip saddr 10.244.1.254 ip daddr 10.244.4.254 ip protocol icmp
        trace id 2 inet selvedge-trace prerouting packet: iif "cni0" ip saddr 10.0.0.1 ip daddr 10.0.0.2 ip protocol icmp
        trace id 3 inet selvedge-trace input packet: iif "cni0" ip saddr 10.0.0.1 ip daddr 10.0.0.3 ip protocol icmp
        """
            .lines()
            .toList();
    var trails = NftPacketTracer.read(lines, _ -> true);

    assertThat(trails.blocked(RequiredTraffic.PODS, trails.flows().keySet()))
        .extracting(each -> each.example() + ": " + each.drop())
        .containsExactly(OUTBOUND + ": chain FORWARD of table iptables-legacy (not traced)");
    assertThat(NftPacketTracer.read(lines, _ -> false).of(OUTBOUND).dropped()).isNull();
  }

  @Test
  void separatesIkePacketsFromOtherFlows() {
    var trails =
        NftPacketTracer.read(
            """
            trace id 7 netdev guard in packet: iif "eth0" ip saddr 203.0.113.7 ip daddr 192.0.2.1 ip protocol udp udp sport 61000 udp dport 4500 udp length 40
            trace id 7 netdev guard in policy drop
            trace id 8 inet selvedge ike packet: iif "eth0" ip saddr 203.0.113.8 ip daddr 192.0.2.1 ip protocol udp udp sport 61000 udp dport 4500 udp length 90
            trace id 8 inet selvedge ike_delay rule meta mark @ike_delayed drop (verdict drop)
            """
                .lines()
                .toList(),
            _ -> false);
    assertThat(trails.ike().values()).hasSize(2).allMatch(trail -> trail.dropped() != null);
    assertThat(trails.droppedIke())
        .containsOnly(
            Map.entry(
                flow("203.0.113.7", "192.0.2.1"),
                new Drop("netdev guard", "in", "in", "its policy")));
    assertThat(trails.flows()).isEmpty();
  }
}
