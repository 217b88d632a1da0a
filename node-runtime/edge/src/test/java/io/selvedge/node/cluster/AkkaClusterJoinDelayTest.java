// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.status.NodeStatusRegistry.PeerPaths;
import io.selvedge.paths.PeerPath;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class AkkaClusterJoinDelayTest {
  private static final PeerPaths INCOMPLETE = paths(0, false);

  private int polls;

  @Test
  void joinsAsSoonAsAllTunnelsAreUp() {
    new AkkaClusterJoinDelay(() -> false, () -> paths(0, ++polls >= 3), Duration.ofNanos(1))
        .await();
    assertThat(polls).isEqualTo(4);
  }

  @Test
  void waitsOneIntervalForOtherTunnelsAfterTheFirstIsUp() {
    awaitTunnels(() -> ++polls > 100 ? INCOMPLETE : disconnected());
    assertThat(polls).isEqualTo(140);
  }

  @Test
  void joinsAfterTwelveIntervalsWithoutAnyTunnel() {
    awaitTunnels(() -> ++polls > 1_000 ? paths(0, true) : disconnected());
    assertThat(polls).isEqualTo(480);
  }

  @Test
  void doesNotWaitOnIdleHost() {
    await(() -> false, INCOMPLETE);
    assertThat(polls).isEqualTo(1);
  }

  @Test
  void waitsOnOverloadedHostUntilPathsAreStable() {
    await(() -> true, INCOMPLETE, paths(1, false), paths(2, true), paths(2, true));
    assertThat(polls).isEqualTo(4);
  }

  @Test
  void waitsForSlowConnector() {
    await(() -> true, INCOMPLETE, INCOMPLETE, INCOMPLETE, paths(1, true), paths(1, true));

    assertThat(polls).isEqualTo(5);
  }

  @Test
  void stopsWaitingAfterTimeout() {
    new AkkaClusterJoinDelay(() -> true, () -> paths(++polls, false), Duration.ofNanos(1))
        .awaitCpu();
    assertThat(polls).isBetween(10, 20);
  }

  @Test
  void waitsLongerWhileManyPathsComeUp() {
    new AkkaClusterJoinDelay(
            () -> true, () -> manyPaths(Math.min(++polls, 20)), Duration.ofNanos(1))
        .awaitCpu();
    assertThat(polls).isEqualTo(23);
  }

  private static void awaitTunnels(Supplier<PeerPaths> paths) {
    new AkkaClusterJoinDelay(() -> false, paths, Duration.ofNanos(1)).awaitTunnels();
  }

  private static PeerPaths disconnected() {
    var path =
        new PeerPath(
            "cloud1",
            PeerPath.State.DOWN,
            PeerPath.PathType.RELAY,
            List.of(),
            List.of(),
            0,
            PeerPath.Details.NONE);
    return new PeerPaths(new TreeMap<>(Map.of("cloud1", path)), false);
  }

  private static PeerPaths manyPaths(int count) {
    var peers = new TreeMap<String, PeerPath>();
    for (int i = 0; i < count; i++) {
      peers.put("edge" + i, paths(0, true).peers().get("edge1"));
    }
    return new PeerPaths(peers, true);
  }

  private void await(BooleanSupplier busy, PeerPaths... snapshots) {
    var remaining = new ArrayDeque<>(List.of(snapshots));
    new AkkaClusterJoinDelay(
            busy,
            () -> {
              polls++;
              return remaining.removeFirst();
            },
            Duration.ofNanos(1))
        .awaitCpu();
  }

  private static PeerPaths paths(int since, boolean complete) {
    var path =
        new PeerPath(
            "edge1",
            PeerPath.State.UP,
            PeerPath.PathType.LAN,
            List.of(),
            List.of(),
            since,
            PeerPath.Details.NONE);
    return new PeerPaths(new TreeMap<>(Map.of("edge1", path)), complete);
  }
}
