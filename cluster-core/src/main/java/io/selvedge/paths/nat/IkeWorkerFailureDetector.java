// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Detects connectors whose main IKE daemon responds while the IKE worker assigned to this node does
 * not. This happens if a firewall blocks the worker's port, or if the workers were disabled while
 * the node was offline. If neither responds, the tunnel is left unchanged. Not thread-safe. Times
 * are milliseconds on a monotonic clock.
 */
public final class IkeWorkerFailureDetector extends ConnectorFallbackPortDetector {
  /**
   * The time for which a daemon must respond before the node switches to it. A starting connector
   * has all its workers running within this time.
   */
  static final long MIN_SPAN_MILLIS = 4_900;

  /**
   * The length of a probing round. After the first round, an unreachable worker is probed only at
   * the start of each round.
   */
  static final long ROUND_MILLIS = 60_000;

  private final Set<RecordSubjectId> reachableOverUdp = new HashSet<>();

  @Override
  void startStep() {
    reachableOverUdp.clear();
  }

  @Override
  boolean needsFallback(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive, long now) {
    var assigned = peer.alternates().assigned();
    if (assigned == null || isConnectedToWorker(peer, observed, unresponsive)) {
      return false;
    }
    var toMain = peer.toMainDaemon();
    if (toMain == null || toMain.remoteAddresses().isEmpty()) {
      return false;
    }
    long waited = markSuspect(peer, now);
    var main = new IkeEndpoint(toMain.remoteAddresses().getFirst(), toMain.remotePorts().getLast());
    var worker = new IkeEndpoint(main.address(), assigned.worker().port());
    return peer.bypassesWorker()
        ? !hasWorkerRecovered(worker, waited, now)
        : (waited >= PROBE_DELAY_MILLIS && isWorkerUnreachable(peer, worker, main, now));
  }

  private static boolean isConnectedToWorker(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive) {
    return !peer.bypassesWorker()
        && peer.alternates().overUdp() == null
        && !unresponsive.contains(peer.address())
        && !PeerIkeSas.with(peer, observed).planned().isEmpty();
  }

  private boolean isWorkerUnreachable(
      PeerTunnelPlan peer, IkeEndpoint worker, IkeEndpoint main, long now) {
    targets.addAll(List.of(worker, main));
    if (isResponsive(worker, now)) {
      return false;
    }
    if (peer.alternates().overUdp() == null && isResponsive(main, now)) {
      reachableOverUdp.add(peer.peer());
    }
    return isConfirmed(main, MIN_SPAN_MILLIS, now);
  }

  private boolean hasWorkerRecovered(IkeEndpoint worker, long waited, long now) {
    if (waited < ROUND_MILLIS
        || waited % ROUND_MILLIS < MIN_SPAN_MILLIS
        || isResponsive(worker, now)) {
      targets.add(worker);
    }
    return isConfirmed(worker, MIN_SPAN_MILLIS, now);
  }

  /**
   * Returns the connectors whose tunnel appears to be down but whose main IKE daemon responds over
   * UDP. TCP fallback is unnecessary for these connectors.
   */
  public Set<RecordSubjectId> reachableOverUdp() {
    return reachableOverUdp;
  }
}
