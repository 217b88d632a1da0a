// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.node.health.UnreachablePeer.Kind;
import io.selvedge.paths.PathQuality;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TcpUdpProbeTest {
  private static final int PEERS = 2_000;

  private final TcpUdpProbe probe = new TcpUdpProbe();

  /**
   * One failure may only mean that the host is overloaded. The immediate retry confirms a real
   * failure without a delay of minutes.
   */
  @Test
  void retriesImmediatelyAfterFirstFailure() {
    var peer = IpAddress.parse("10.244.2.254");
    var peers = Set.of(peer);
    assertThat(probe.due(peers, 0)).containsExactly(peer);
    probe.storeResults(peers, Map.of(), 2_000);
    assertThat(probe.due(peers, 50_000)).isEmpty();
    probe.invalidate(50_000);
    assertThat(probe.due(peers, 50_000)).containsExactly(peer);
    probe.storeResults(peers, Map.of(peer, Kind.UDP), 52_000);
    assertThat(probe.blockedProtocol(peer, PathQuality.UNKNOWN)).isNull();
    assertThat(probe.due(peers, 52_000)).containsExactly(peer);
    probe.storeResults(peers, Map.of(peer, Kind.UDP), 54_000);
    assertThat(probe.blockedProtocol(peer, PathQuality.UNKNOWN)).isEqualTo(Kind.UDP);
    assertThat(probe.due(peers, 55_000)).isEmpty();
  }

  /**
   * A connector must notice quickly that a peer has recovered, however many other peers are due for
   * a probe.
   */
  @Test
  void probesFailedPeerBeforeThousandsOfOthers() {
    var peers = new TreeSet<IpAddress>();
    for (int i = 0; i < PEERS; i++) {
      peers.add(IpAddress.parse("100.64.%d.%d".formatted(i / 250, 1 + i % 250)));
    }
    long now = 0;
    var first = probe.due(peers, now);
    var lost = first.getFirst();
    probe.storeResults(first, Map.of(lost, Kind.TCP), now);
    for (int i = 0; i < 3; i++) {
      now += 6_000;
      var next = probe.due(peers, now);
      assertThat(next).hasSameSizeAs(first).contains(lost);
      probe.storeResults(next, Map.of(lost, Kind.TCP), now);
    }
    assertThat(probe.blockedProtocol(lost, PathQuality.UNKNOWN)).isEqualTo(Kind.TCP);
  }
}
