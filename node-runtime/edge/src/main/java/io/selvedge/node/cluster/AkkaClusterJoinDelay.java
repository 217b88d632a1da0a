// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.node.status.NodeStatusRegistry.PeerPaths;
import io.selvedge.paths.PeerPath.PathType;
import io.selvedge.paths.PeerPath.State;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Delays joining the Akka cluster, so that tunnel setup gets the CPU first. A node waits until its
 * tunnels are up, because Akka's connections run inside them. On an overloaded host it then waits
 * until the load drops or the paths to all peers are stable. Both waits time out.
 *
 * @param overloaded returns whether the host is overloaded
 * @param paths returns the current paths to the peers
 * @param interval the time that a node with a working tunnel waits for its other tunnels, and the
 *     minimum time for which the paths must be stable on an overloaded host
 */
public record AkkaClusterJoinDelay(
    BooleanSupplier overloaded, Supplier<PeerPaths> paths, Duration interval) {
  /**
   * The maximum number of check intervals for which joining is delayed after the last new direct
   * path to a peer appeared. Without this limit, flapping paths could delay joining forever.
   */
  private static final int MAX_INTERVALS = 12;

  /**
   * The number of peers that adds one check interval to the time for which paths must be stable
   * before the node joins the Akka cluster.
   */
  private static final int PEERS_PER_INTERVAL = 8;

  private static final int POLLS_PER_INTERVAL = 40;

  /** Blocks until the node may join the Akka cluster or the thread is interrupted. */
  public void await() {
    awaitTunnels();
    awaitCpu();
  }

  void awaitTunnels() {
    int connected = 0;
    for (int polls = 0;
        polls < MAX_INTERVALS * POLLS_PER_INTERVAL
            && connected < POLLS_PER_INTERVAL
            && !Thread.currentThread().isInterrupted();
        polls++) {
      var now = paths.get();
      if (now.complete()) {
        return;
      }
      var all = now.peers().values();
      // A cloud agent has no tunnels, and reaches the other cloud nodes without them.
      if (all.isEmpty() || all.stream().anyMatch(path -> path.state() == State.UP)) {
        connected++;
      }
      LockSupport.parkNanos(this, interval.toNanos() / POLLS_PER_INTERVAL);
    }
  }

  void awaitCpu() {
    var before = paths.get();
    long maxDirect = 0;
    int stable = 0;
    for (int waited = 0;
        waited < MAX_INTERVALS
            && stable <= before.peers().size() / PEERS_PER_INTERVAL
            && overloaded.getAsBoolean()
            && !Thread.currentThread().isInterrupted();
        waited++) {
      LockSupport.parkNanos(this, interval.toNanos());
      var now = paths.get();
      stable = now.equals(before) && now.complete() ? stable + 1 : 0;
      if (countDirect(now) > maxDirect) {
        maxDirect = countDirect(now);
        waited = 0;
      }
      before = now;
    }
  }

  private static long countDirect(PeerPaths paths) {
    return paths.peers().values().stream()
        .filter(path -> path.type() == PathType.DIRECT || path.type() == PathType.LAN)
        .count();
  }
}
