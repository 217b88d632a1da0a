// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.node.health.PathMtuSearch.Result;
import io.selvedge.paths.PeerHealth.FailureStage;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerPath;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the measured path MTU to each peer and schedules new measurements. Not thread-safe. Times
 * are milliseconds on a monotonic clock.
 */
final class PathMtuTracker {
  /** The interval between two MTU measurements on a path with traffic. */
  private static final long INTERVAL_MILLIS = 60_000;

  private static final long IDLE_INTERVAL_MILLIS = 1_800_000;

  /** The delay before an inconclusive MTU measurement is repeated. */
  private static final long RETRY_MILLIS = 20_000;

  /**
   * The delay before path MTUs are measured again after a firewall change. The delay lets the
   * regular health probes first detect a path that is completely down.
   */
  private static final long RECHECK_MILLIS = 5_000;

  private static final Result UNRESTRICTED = new Result(0, 0);

  private final Predicate<String> hasTraffic;
  private final Map<String, Measurement> measurements = new HashMap<>();

  /**
   * The MTU measurement for one peer.
   *
   * @param pathSince the time at which the measured path was selected; a new path needs a new
   *     measurement
   * @param at the time of the measurement
   * @param conclusive whether the measurement may be repeated late if the path is idle
   */
  private record Measurement(Result result, long pathSince, long at, boolean conclusive) {}

  /** Creates a schedule, given a test for whether the path to a named peer has traffic. */
  PathMtuTracker(Predicate<String> hasTraffic) {
    this.hasTraffic = hasTraffic;
  }

  void retain(Set<String> peers) {
    measurements.keySet().retainAll(peers);
  }

  /**
   * Returns whether the path's MTU should be measured now. Relayed paths are never measured,
   * because each end already measures its own tunnel to the relay.
   */
  boolean isDue(PeerPath path, long now) {
    var known = measurements.get(path.peer());
    return path.type() != PeerPath.PathType.RELAY
        && (known == null
            || known.pathSince() != path.sinceMillis()
            || now - known.at() > IDLE_INTERVAL_MILLIS
            || (now - known.at() > INTERVAL_MILLIS
                && (!known.conclusive() || hasTraffic.test(path.peer()))));
  }

  /**
   * Returns the time of the last measurement for the path's peer, or {@link DiagnosisQueue#NEVER}.
   */
  long measuredAt(PeerPath path) {
    var known = measurements.get(path.peer());
    return known == null ? DiagnosisQueue.NEVER : known.at();
  }

  /** Records the start of a measurement, which may not produce a result. */
  void markStarted(PeerPath path, long now) {
    long backdated = now - INTERVAL_MILLIS + RETRY_MILLIS;
    measurements.put(
        path.peer(), new Measurement(resultFor(path.peer()), path.sinceMillis(), backdated, false));
  }

  /** Schedules new measurements for all peers after a change that may block large packets. */
  void invalidate(long now) {
    long backdated = now - INTERVAL_MILLIS + RECHECK_MILLIS;
    measurements.replaceAll((_, known) ->
        new Measurement(known.result(), known.pathSince(), Math.min(known.at(), backdated), false));
  }

  /** Stores a measurement and returns whether the tunnel's MTU has changed. */
  boolean store(PeerPath path, Result result, long now) {
    if (result.tunnel() == PathMtuSearch.NONE) {
      return false; // The path failed during the measurement.
    }
    boolean changed = result.tunnel() != resultFor(path.peer()).tunnel();
    long at = result.pods() == 0 ? now : now - INTERVAL_MILLIS + RETRY_MILLIS;
    measurements.put(
        path.peer(), new Measurement(result, path.sinceMillis(), at, result.pods() == 0));
    return changed;
  }

  /** Returns the MTU of a tunnel in bytes, or 0 if it passes full-size packets. */
  int tunnelMtu(String peer) {
    return resultFor(peer).tunnel();
  }

  private Result resultFor(String peer) {
    var known = measurements.get(peer);
    return known == null ? UNRESTRICTED : known.result();
  }

  /**
   * Returns a fault if large packets are lost between pods although they pass through the tunnel
   * between the nodes. Otherwise returns null. TCP MSS clamping cannot fix this loss.
   */
  @Nullable Fault podFault(String peer) {
    int mtu = resultFor(peer).pods();
    return mtu == 0
        ? null
        : new Fault(
            FailureStage.MTU,
            "pod packets larger than %d bytes are lost although the tunnel supports that size"
                .formatted(mtu),
            "check the firewalls on this host and on the peer's host");
  }

  /** Returns a fault if the path MTU is lower than the tunnel device's MTU, otherwise null. */
  @Nullable Fault tunnelFault(String peer) {
    int mtu = tunnelMtu(peer);
    return mtu == 0
        ? null
        : new Fault(
            FailureStage.MTU,
            ("the path MTU is only %d bytes; this host rejects larger"
                    + " packets and clamps the TCP MSS")
                .formatted(mtu),
            "");
  }
}
