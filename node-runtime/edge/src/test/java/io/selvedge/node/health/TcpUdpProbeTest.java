// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.node.health.UnreachablePeer.Kind;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TcpUdpProbeTest {
    private static final int PEERS = 2_000;

    private final TcpUdpProbe connections = new TcpUdpProbe();

    /**
     * One failure may only mean that the host is overloaded. The immediate retry confirms a real failure without a delay of minutes.
     */
    @Test
    void whatWasInVainOnceIsTriedAgainAtOnce() {
        var peer = IpAddress.parse("10.244.2.254");
        var peers = Set.of(peer);
        assertThat(connections.due(peers, 0)).containsExactly(peer);
        connections.found(peers, Map.of(), 2_000);
        assertThat(connections.due(peers, 50_000)).isEmpty();
        connections.doubt(50_000);
        assertThat(connections.due(peers, 50_000)).containsExactly(peer);
        connections.found(peers, Map.of(peer, Kind.UDP), 52_000);
        assertThat(connections.lost(peer)).isNull();
        assertThat(connections.due(peers, 52_000)).containsExactly(peer);
        connections.found(peers, Map.of(peer, Kind.UDP), 54_000);
        assertThat(connections.lost(peer)).isEqualTo(Kind.UDP);
        assertThat(connections.due(peers, 55_000)).isEmpty();
    }

    /**
     * A connector must notice quickly that a peer has recovered, however many other peers are due for a probe.
     */
    @Test
    void whoDidNotAnswerIsTriedBeforeThousandsOfOthers() {
        var peers = new TreeSet<IpAddress>();
        for (int i = 0; i < PEERS; i++) {
            peers.add(IpAddress.parse("100.64.%d.%d".formatted(i / 250, 1 + i % 250)));
        }
        long now = 0;
        var first = connections.due(peers, now);
        var lost = first.getFirst();
        connections.found(first, Map.of(lost, Kind.TCP), now);
        for (int i = 0; i < 3; i++) {
            now += 6_000;
            var next = connections.due(peers, now);
            assertThat(next).hasSameSizeAs(first).contains(lost);
            connections.found(next, Map.of(lost, Kind.TCP), now);
        }
        assertThat(connections.lost(lost)).isEqualTo(Kind.TCP);
    }
}
