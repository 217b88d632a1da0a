// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.NetworkPartition;
import io.selvedge.testkit.SharesFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a node identifies a foreign firewall that drops fabric traffic, and that no node
 * reports the affected tunnel as healthy.
 */
@Tag("lab")
@SharesFixture("demo-lab")
class ForeignFirewallsIT extends HostileHost {
  /** The interval between TCP probes to a peer that answers pings. */
  private static final Duration TCP_PROBE_INTERVAL = Duration.ofMinutes(2);

  /** Deletes the empty tables that iptables leaves behind. */
  @AfterAll
  static void deleteFilterTables() {
    for (var node : List.of("cloud1", "edge1", "edge4")) {
      fabric.run(node, "nft", "add table ip filter; delete table ip filter");
    }
  }

  @Test
  void identifiesChainThatDropsForwardedPackets() {
    var cause = "firewall (iptables) blocks pod traffic";
    try (var _ =
        applyForeignChange("edge1", "iptables -P FORWARD DROP", "iptables -P FORWARD ACCEPT")) {
      assertDownBecauseOf("edge1", "edge4", cause);
      assertDownBecauseOf("edge1", "cloud1", cause);
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();

    var stateful =
        """
        add table inet stateful
        add chain inet stateful forward { type filter hook forward priority 10; }
        add rule inet stateful forward ct state established,related accept
        add rule inet stateful forward reject with icmpx admin-prohibited
        """;
    try (var _ = applyForeignChange("edge1", "nft " + stateful, "nft delete table inet stateful")) {
      assertDownBecauseOf("edge1", "edge4", "(nftables table inet stateful) blocks pod traffic");
      assertThat(Await.until(TIMEOUT, () -> !tunnel("edge4", "edge1").health().equals("healthy")))
          .as(
              "the peer detects the fault, although the firewall still passes"
                  + " established flows")
          .isTrue();
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"tcp", "udp"})
  void identifiesFirewallThatPassesPingButDropsTcpOrUdp(String protocol) {
    var drop = "iptables -%s FORWARD -p " + protocol + " -j DROP";
    try (var _ = applyForeignChange("edge1", drop.formatted("A"), drop.formatted("D"))) {
      assertThat(
              Await.until(
                  TCP_PROBE_INTERVAL.plus(TIMEOUT),
                  () -> fault("edge1", "edge4").contains("(iptables) blocks pod traffic")))
          .as("%s", tunnel("edge1", "edge4"))
          .isTrue();
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();
  }

  /** The tunnel itself passes full-size packets, and small probes succeed. */
  @Test
  void detectsFirewallThatDropsLargePodPackets() {
    var drop = "iptables -%s FORWARD -m length --length 1001: -j DROP";
    try (var _ = applyForeignChange("edge1", drop.formatted("A"), drop.formatted("D"))) {
      assertThat(
              Await.until(
                  TIMEOUT.multipliedBy(4),
                  () -> fault("edge1", "cloud1").contains("larger than 1000 bytes")))
          .as(() -> tunnel("edge1", "cloud1").toString())
          .isTrue();
      assertThat(tunnel("edge1", "cloud1").health()).isEqualTo("degraded");
    }
    assertThat(fabric.lab().awaitHealthy(TIMEOUT.multipliedBy(4)))
        .as("%s", fabric.lab().unhealthyNodes())
        .isTrue();
  }

  /** The connector's own tunnels all stay healthy; only relayed traffic is dropped. */
  @Test
  void reportsWhenConnectorFirewallDropsRelayedPackets() {
    var drop = "iptables -%s FORWARD -i ipsec0 -o ipsec0 -j DROP";
    try (var _ = applyForeignChange("cloud1", drop.formatted("A"), drop.formatted("D"))) {
      fabric.lab().cut(NetworkPartition.of("edge3", "edge4"));
      assertThat(
              Await.until(
                  TIMEOUT.multipliedBy(3),
                  () ->
                      faults("cloud1")
                          .anyMatch(it -> it.contains("(iptables) blocks relayed traffic"))))
          .isTrue();
      assertThat(Await.until(TIMEOUT, () -> tunnel("edge3", "edge4").health().equals("down")))
          .isTrue();
    } finally {
      fabric.lab().healAll();
    }
    assertThat(Await.until(TIMEOUT.multipliedBy(2), () -> fabric.status("cloud1").isHealthy()))
        .isTrue();
  }

  /**
   * The only sign of the fault on edge1 is that a TCP connection from its own pod gets no reply.
   */
  @Test
  void reportsPeerFirewallThatDropsOnlyTcp() {
    var connect = ": </dev/tcp/%s/7".formatted(fabric.lab().podAddress("edge4-a"));
    try (var _ =
        applyForeignChange(
            "edge4", "iptables -A FORWARD -p tcp -j DROP", "iptables -D FORWARD -p tcp -j DROP")) {
      long start = System.nanoTime();
      // Connect repeatedly: after a failed connection, which the previous test may have
      // caused, the node ignores further ones for a while.
      assertThat(
              Await.until(
                  TIMEOUT.multipliedBy(2),
                  () ->
                      !succeeds("edge1-a", "timeout", "1.5", "bash", "-c", connect)
                          && fault("edge1", "edge4").contains("TCP")))
          .as("%s", tunnel("edge1", "edge4"))
          .isTrue();
      fabric.logMeasurement(
          "TCP dropped by a peer: reported after %.1f s".formatted(secondsSince(start)));
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();
  }

  /**
   * The connector reports the chain that drops the packets, and the edges report that the fault is
   * not on their side.
   */
  @Test
  void reportsWhenConnectorFirewallDropsIke() {
    var drop = "iptables -%s INPUT -p udp -m multiport --dports 500,4500 -j DROP";
    try (var pinger = fabric.ping("edge1", "cloud1")) {
      try (var _ = applyForeignChange("cloud1", drop.formatted("A"), drop.formatted("D"))) {
        assertFault("cloud1", "edge1", "(iptables) blocks tunnels");
        assertFault("edge1", "cloud1", "no response from");
      }
      LabUnderTest.awaitAnswered(List.of(pinger), TIMEOUT);
    }
  }

  /** Traffic falls back to the relay, so pods notice only the longer path. */
  @Test
  void reportsEdgeFirewallThatDropsIke() {
    var drop = "iptables -%s INPUT -p udp -m multiport --dports 500,4500 -j DROP";
    try (var _ = applyForeignChange("edge4", drop.formatted("I"), drop.formatted("D"))) {
      assertThat(
              Await.until(
                  Duration.ofMinutes(2),
                  () ->
                      fault("edge4", "edge1").contains("(iptables) blocks tunnels")
                          && fault("edge1", "edge4").contains("10.99.4.2")))
          .as("%s, %s", tunnel("edge4", "edge1"), tunnel("edge1", "edge4"))
          .isTrue();
      assertThat(tunnel("edge4", "edge1").health()).isEqualTo("healthy");
    }
  }

  /** Tailscale installs this rule. */
  @Test
  void reportsRuleThatBlocksFabricAddresses() {
    var drop = "iptables -%s INPUT -s 100.64.0.0/10 ! -i tailscale0 -j DROP";
    try (var _ = applyForeignChange("edge1", drop.formatted("A"), drop.formatted("D"))) {
      assertFaultReported("edge1", "(iptables) blocks gossip");
    }
    assertThat(Await.until(TIMEOUT, () -> fabric.status("edge1").isHealthy())).isTrue();
  }

  private void assertDownBecauseOf(String node, String peer, String cause) {
    assertThat(
            Await.until(
                TIMEOUT,
                () -> {
                  var tunnel = tunnel(node, peer);
                  return tunnel.health().equals("down") && tunnel.fault().contains(cause);
                }))
        .as("%s", tunnel(node, peer))
        .isTrue();
  }

  private void assertFault(String node, String peer, String expected) {
    assertThat(Await.until(TIMEOUT, () -> fault(node, peer).contains(expected)))
        .as(fault(node, peer))
        .isTrue();
  }
}
