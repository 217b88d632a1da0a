// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.testing.NetworkNamespace;
import java.io.IOException;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the interpretation of a real kernel's notifications. A host that often starts and stops
 * containers produces many irrelevant ones.
 */
@Tag("kernel")
class RoutingEventParserNetnsIT {
  private static final String HOST =
      """
      sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 \
        net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0
      ip -batch - <<END
      link add cni0 up type bridge
      link add veth1 up master cni0 type veth peer name eth0
      link set eth0 up
      tuntap add ipsec0 mode tun
      link set ipsec0 mtu 1400 up
      address add 10.1.1.1/24 dev cni0
      address add 10.0.0.2/24 dev eth0
      route add 10.244.2.0/24 dev ipsec0 table 219 proto 83
      route add 10.244.3.128/25 dev eth0 table 219
      route add fd00:244::/48 dev ipsec0 table 220 proto static
      route add 192.0.2.0/24 via 10.0.0.1 proto bird
      rule add priority 100 to 10.2.0.0/16 lookup 1220 protocol 83
      END
      """;

  private final NetworkNamespace node = NetworkNamespace.create("routing-events");

  @AfterEach
  void deleteNamespace() {
    node.close();
  }

  /** Returns the listener calls that a shell command causes. */
  private Set<String> eventsOf(String command) throws IOException {
    node.commands().run("", "sh", "-ec", HOST);
    var seen = new HashSet<String>();
    var listener =
        new RoutingEventParser.RoutingListener() {
          @Override
          public void onChange() {
            seen.add("change");
          }

          @Override
          public void onDrift() {
            seen.add("drift");
          }

          @Override
          public void onPathLoss() {
            seen.add("path");
          }

          @Override
          public void onForeignRule() {
            seen.add("foreign");
          }

          @Override
          public void onLink(String name) {
            seen.add("link " + name);
          }

          @Override
          public void onLoss(int table) {
            seen.add("loss " + table);
          }

          @Override
          public boolean isDaemonTable(int table) {
            return table == 220;
          }
        };
    var events = new RoutingEventParser(Set.of("cni0", "ipsec0", "ipsec1"));
    try (var socket =
        node.commands()
            .call(() -> {
              events.findDevices();
              return Netlink.routingEvents(RoutingEventParser.GROUPS);
            })) {
      node.commands().run("", "sh", "-ec", command);
      while (socket.hasNext()) {
        NetlinkMessage.all(Objects.requireNonNull(socket.next())).stream()
            // The kernel configures the new links in the background.
            .filter(each -> !command.startsWith("ip route add") || each.family() == 2)
            .forEach(each -> events.read(each, listener));
      }
    }
    return seen;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ip link set cni0 down",
        "ip link set cni0 arp off",
        "ip address del 10.1.1.1/24 dev cni0",
        "ip link del ipsec0",
        "ip link set ipsec0 mtu 1399",
        "ip link del veth1",
        "ip link set veth1 nomaster",
        "ip link set veth1 down",
        "ip route del 10.1.1.0/24 dev cni0",
        "sysctl -qw net.ipv4.conf.cni0.forwarding=0",
        "sysctl -qw net.ipv4.ip_forward=0",
        "sysctl -qw net.ipv6.conf.all.forwarding=0",
        "sysctl -qw net.ipv4.conf.cni0.rp_filter=1",
        "ip rule del priority 100",
        "ip route add 10.244.2.128/25 dev eth0 table 219",
        "ip route del 10.244.3.128/25 table 219"
      })
  void reportsLossOfManagedResourcesAndConflictingRoutes(String command) throws IOException {
    assertThat(eventsOf(command)).contains("change", "drift");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ip link set eth0 down",
        "ip link set ipsec0 alias changed",
        "sysctl -qw net.ipv4.conf.veth1.forwarding=0",
        "ip address add 10.1.2.1/24 dev cni0",
        "ip link add cni01 type bridge; ip link del cni01",
        "ip route del 192.0.2.0/24",
        "ip rule add priority 90 tos 0x14 lookup 222 protocol 83"
      })
  void reportsNoDriftForUnrelatedEventsAndManagedAdditions(String command) throws IOException {
    assertThat(eventsOf(command)).contains("change").doesNotContain("drift", "foreign");
  }

  @ParameterizedTest
  @ValueSource(strings = {"table 219 proto 83", "table 220 proto static"})
  void ignoresOwnRoutesIntoTunnels(String table) throws IOException {
    assertThat(eventsOf("ip route add 10.244.9.0/24 dev ipsec0 " + table)).isEmpty();
  }

  @Test
  void distinguishesLostPathRouteFromDriftOfTheHost() throws IOException {
    assertThat(eventsOf("ip route del 10.244.2.0/24 table 219"))
        .contains("path")
        .doesNotContain("drift");
  }

  @Test
  void reportsTablesThatLoseRoutesOrRules() throws IOException {
    assertThat(eventsOf("ip route del fd00:244::/48 table 220; ip rule del priority 100"))
        .contains("loss 220", "loss 1220")
        .doesNotContain("foreign");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ip rule add to 10.244.4.0/24 lookup 77", "ip -6 rule add not fwmark 7"})
  void reportsForeignRuleThatMayDivertTraffic(String command) throws IOException {
    assertThat(eventsOf(command)).contains("foreign", "drift");
  }

  @Test
  void reportsNamesOfLinks() throws IOException {
    assertThat(eventsOf("ip link add other type bridge")).contains("link other");
  }
}
