// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.icmp.IcmpPinger.EchoResult;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.driver.netlink.FileDescriptorPoller;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link SocketPinger} between two network namespaces. */
@Tag("kernel")
class SocketPingerNetnsIT extends PingerContract {
  private final NetworkNamespace node = NetworkNamespace.create("icmp");
  private final NetworkNamespace peer = NetworkNamespace.create("icmp-peer");

  @BeforeEach
  void connect() {
    node.exec("sysctl -q -w net.ipv6.conf.default.accept_dad=0");
    peer.exec("sysctl -q -w net.ipv6.conf.default.accept_dad=0");
    NetworkNamespace.wire(node, "eth0", peer, "eth0");
    var script =
        """
        link set eth0 address 02:00:00:00:00:0%1$d
        address add 192.0.2.%1$d/24 dev eth0
        address add 2001:db8::%1$d/64 dev eth0
        neighbour add 2001:db8::%2$d lladdr 02:00:00:00:00:0%2$d dev eth0
        """;
    node.ip(script.formatted(1, 2));
    peer.ip(script.formatted(2, 1));
  }

  @AfterEach
  void deleteNamespaces() {
    node.close();
    peer.close();
  }

  /** The request waits in the kernel until the peer's link-layer address is known. */
  @Override
  Runnable delayNextReply() {
    node.exec("sysctl -q -w net.ipv4.neigh.eth0.mcast_solicit=100");
    peer.exec("sysctl -q -w net.ipv4.conf.eth0.arp_ignore=8");
    return () -> node.ip("neighbour replace 192.0.2.2 lladdr 02:00:00:00:00:02 dev eth0");
  }

  @Override
  IcmpPinger pinger() {
    return new SocketPinger(node.commands());
  }

  private boolean responds(IcmpEchoRequestFormat format, IpAddress target) throws IOException {
    return !pinger().responders(format, List.of(target), 1, 500).isEmpty();
  }

  private void filterOnPeer(String hook, String rule) {
    peer.exec(
        "nft -f -",
        "table inet t { chain c { type filter hook %s priority 0; %s; }; }".formatted(hook, rule));
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2.7, /24, 192.0.2.2, ip saddr 192.0.2.7 ip dscp 5 ip length 33 icmp type echo-request",
    "2001:db8::1, '', 2001:db8::2, ip6 dscp 5 ip6 length 13 icmpv6 type echo-request"
  })
  void sendsRequestedFormat(String source, String newPrefix, String target, String match)
      throws IOException {
    if (!newPrefix.isEmpty()) {
      node.exec("ip address add " + source + newPrefix + " dev eth0");
    }
    filterOnPeer("input", match + " counter");
    var format = new IcmpEchoRequestFormat(IpAddress.parse(source), 0x14, 5, false);

    assertThat(responds(format, IpAddress.parse(target))).isTrue();
    assertThat(peer.exec("nft list ruleset")).contains("packets 1 ");
  }

  @ParameterizedTest
  @CsvSource({"192.0.2.2, 1472", "2001:db8::2, 1452"})
  void fragmentsOnlyIfAllowed(String address, int largest) throws IOException {
    var target = IpAddress.parse(address);
    assertThat(responds(new IcmpEchoRequestFormat(null, 0, largest, true), target)).isTrue();
    assertThat(responds(new IcmpEchoRequestFormat(null, 0, largest + 1, true), target)).isFalse();
    assertThat(responds(new IcmpEchoRequestFormat(null, 0, largest + 1, false), target)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ip saddr set 192.0.2.3",
        "icmp sequence set icmp id",
        "icmp id set icmp sequence",
        "icmp code set 1",
        "@th,64,8 set 1 @th,16,16 set 0"
      })
  void ignoresAlteredReply(String change) throws IOException {
    filterOnPeer("output", "icmp type echo-reply " + change);
    assertThat(responds(IcmpEchoRequestFormat.of(OWN, 8), PEER)).isFalse();
  }

  @Test
  void reportsDuplicatedReplyOnce() throws IOException {
    peer.exec(
        "nft -f -",
        "table ip t { chain c { type filter hook output priority 0; dup to 192.0.2.1; }; }");
    assertThat(pinger().send(new PingSeries(EMPTY, List.of(PEER), 3, 20, 500)))
        .extracting(EchoResult::round)
        .containsExactly(0L, 1L, 2L);
  }

  @ParameterizedTest
  @CsvSource({"192.0.2.1, 192.0.2.2", "2001:db8::1, 2001:db8::2"})
  void doesNotWakeForOtherIcmpTraffic(String own, String other) throws IOException {
    var target = IpAddress.parse(other);
    var format = IcmpEchoRequestFormat.of(IpAddress.parse(own), 0);
    try (var socket = node.commands().call(() -> new IcmpEchoSocket(format, target.isV6()));
        var poller = new FileDescriptorPoller()) {
      node.exec("ping -c1 -s0 " + other);
      peer.exec("ping -c1 -s0 " + own);
      assertThat(poller.await(0, socket.descriptor())).containsExactly(false);

      socket.send(target, 1);
      assertThat(poller.await(10_000, socket.descriptor())).containsExactly(true);
    }
  }

  /** The kernel holds these requests for three seconds while it asks for link-layer addresses. */
  @Test
  void reachesPeerAmongManyUnreachableNeighbours() throws IOException {
    var targets = new ArrayList<IpAddress>();
    IntStream.range(10, 50).forEach(host -> targets.add(IpAddress.parse("192.0.2." + host)));
    targets.add(PEER);

    var echoes =
        pinger().send(new PingSeries(IcmpEchoRequestFormat.of(OWN, 1_400), targets, 25, 1, 500));

    assertThat(echoes).hasSize(41 * 25).filteredOn(EchoResult::isAnswered).hasSize(25);
  }

  @Test
  void losesNoReplyAndExcludesPauseFromRoundTripTime() throws IOException {
    long pause = 1_500;
    var series = new PingSeries(EMPTY, List.of(PEER), 2, 100, 100);
    try (var socket = node.commands().call(() -> new IcmpEchoSocket(EMPTY, false))) {
      assertThat(socket.receive(1)).as("arrival times are now recorded").isNull();
      var echoes = new ArrayList<EchoResult>();
      var session =
          new IcmpEchoSession(
              node.commands(),
              series,
              0,
              new IcmpPinger.EchoListener() {
                @Override
                public void onEcho(EchoResult echo) {
                  echoes.add(echo);
                }

                @Override
                public void onEnd(@Nullable IOException failure) {}
              });
      for (int i = 0; i < 3; i++) {
        session.advance(false);
        LockSupport.parkNanos(i < 2 ? TimeUnit.MILLISECONDS.toNanos(pause) : 0);
      }

      assertThat(session.releaseIfStopped()).isTrue();
      assertThat(echoes).hasSize(2).allMatch(EchoResult::isAnswered);
      assertThat(echoes.getLast().millis()).isLessThan((double) pause);
    }
  }

  @Test
  void usesOneThreadAndReleasesSockets() throws IOException {
    for (int i = 0; i < 5; i++) {
      assertThat(responds(EMPTY, PEER)).isTrue();
    }
    assertThat(Thread.getAllStackTraces().keySet())
        .filteredOn(thread -> thread.getName().equals("prober"))
        .hasSize(1);
    await().until(() -> node.exec("ss -Haw").isBlank());
  }

  @Test
  void failsWithoutNamespace() {
    var missing = new SocketPinger(node.commands().inNamespace(Path.of("/run/netns/missing")));
    assertThatThrownBy(() -> missing.send(new PingSeries(EMPTY, List.of(PEER), 1, 0, 100)))
        .hasMessageContaining("/run/netns/missing");
  }
}
