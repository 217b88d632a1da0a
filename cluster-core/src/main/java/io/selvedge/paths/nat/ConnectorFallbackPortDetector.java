// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.nat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Uses IKE probes to decide which connectors must be reached through a fallback endpoint, such as a
 * TCP port. Probing starts only after a connector's tunnel has appeared to be down for a while. To
 * prevent flapping, the node switches to the fallback or back only after an unbroken series of
 * replies. Not thread-safe; times are milliseconds of a monotonic clock.
 */
public abstract class ConnectorFallbackPortDetector {
  /** The number of consecutive replies that confirm an endpoint: three seconds of probing. */
  public static final int REQUIRED_REPLIES = 6;

  /**
   * The time for which a tunnel must appear to be down before IKE probes are sent. It is longer
   * than a normal IKE handshake.
   */
  static final long PROBE_DELAY_MILLIS = 2_000;

  /** The longest gap between two probe replies that are still counted as consecutive. */
  private static final long MAX_GAP_MILLIS = 2_500;

  /** The endpoints to probe until the next step. */
  final SortedSet<IkeEndpoint> targets = new TreeSet<>();

  /** The time since which each connector's tunnel has appeared to be down. */
  final Map<RecordSubjectId, Long> suspectSince = new HashMap<>();

  private final Set<RecordSubjectId> suspects = new HashSet<>();
  private final Map<IkeEndpoint, ProbeSeries> replies = new HashMap<>();

  private record ProbeSeries(int count, long firstAt, long lastAt) {}

  /** Discards the subclass's results of the previous step. */
  abstract void startStep();

  /**
   * Returns whether the connector must be reached through its fallback endpoint. Also adds the
   * endpoints that should be probed next to {@link #targets}.
   */
  abstract boolean needsFallback(
      PeerTunnelPlan peer, IkeSaAndRouteSnapshot observed, Set<IpAddress> unresponsive, long now);

  /**
   * Returns the connectors that need the fallback from now on.
   *
   * @param unresponsive the fabric addresses of the peers whose tunnels return no packets
   */
  public Set<RecordSubjectId> step(
      List<PeerTunnelPlan> connectors,
      IkeSaAndRouteSnapshot observed,
      Set<IpAddress> unresponsive,
      long now) {
    startStep();
    targets.clear();
    suspects.clear();
    var fallback = new TreeSet<RecordSubjectId>();
    for (var peer : connectors) {
      if (needsFallback(peer, observed, unresponsive, now)) {
        fallback.add(peer.peer());
      }
    }
    suspectSince.keySet().retainAll(suspects);
    replies.keySet().retainAll(targets);
    return fallback;
  }

  /** Returns the endpoints to probe until the next step. */
  public SortedSet<IkeEndpoint> targets() {
    return targets;
  }

  /** Records a reply to an IKE probe, unless the endpoint is not one of the targets. */
  public void recordReply(IkeEndpoint target, long now) {
    if (targets.contains(target)) {
      var series = currentSeries(target, now);
      replies.put(
          target,
          series == null
              ? new ProbeSeries(1, now, now)
              : new ProbeSeries(series.count() + 1, series.firstAt(), now));
    }
  }

  /**
   * Records that a connector's tunnel appears to be down in this step, and returns the milliseconds
   * since it first appeared to be down.
   */
  long markSuspect(PeerTunnelPlan peer, long now) {
    suspects.add(peer.peer());
    return now - suspectSince.computeIfAbsent(peer.peer(), _ -> now);
  }

  /** Returns whether the endpoint has replied recently. */
  boolean isResponsive(IkeEndpoint target, long now) {
    return currentSeries(target, now) != null;
  }

  /** Returns whether the endpoint has sent enough replies, over at least {@code spanMillis}. */
  boolean isConfirmed(IkeEndpoint target, long spanMillis, long now) {
    var series = currentSeries(target, now);
    return series != null
        && series.count() >= REQUIRED_REPLIES
        && series.lastAt() - series.firstAt() >= spanMillis;
  }

  private @Nullable ProbeSeries currentSeries(IkeEndpoint target, long now) {
    var series = replies.get(target);
    return series == null || now - series.lastAt() > MAX_GAP_MILLIS ? null : series;
  }
}
