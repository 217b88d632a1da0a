// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Establishes the end-to-end tunnel to one edge in advance, so that a failover to the relay needs
 * no handshake. {@link SaReconciler} deletes its surplus SAs.
 *
 * <p>An unused tunnel sends nothing, so neither end notices when the other loses its SA. Instead,
 * each end initiates when it has no SA, and replaces its SA after an outage, in which the peer may
 * have backed off. An offline peer is therefore called only rarely. Not thread-safe. Times are
 * milliseconds on a monotonic clock.
 */
public final class EndToEndSaManager {
  /**
   * The time without inbound packets that counts as an outage. It exceeds the interval of health
   * probes.
   */
  static final long OUTAGE_MILLIS = 20_000;

  static final long RETRY_MAX_MILLIS = 300_000;

  private static final long NEVER = Long.MAX_VALUE;

  private @Nullable Path path;
  private @Nullable RetryState attempt;
  private long newestChild;
  private long packetsIn;

  /** The outbound packet count at the last sign that the peer has the SA. */
  private long packetsOut;

  private long unansweredSince = NEVER;
  private long missingSince = NEVER;

  /**
   * The path to the peer's fabric address. A change is a reason to try again at once.
   *
   * @param via the name of the relay, or that of the peer for a direct path; null without a path
   * @param responsive whether that node responds
   */
  public record Path(@Nullable String via, boolean responsive) {}

  /** Returns whether the tunnel is still missing after a minute in which the direct path worked. */
  public boolean isBlocked(long now) {
    return missingSince <= now - 60_000;
  }

  public boolean isUnresponsive(long now) {
    return unansweredSince <= now - OUTAGE_MILLIS;
  }

  /** Adds the action that the tunnel needs now, if any. */
  public void step(
      PeerTunnelPlan tunnel,
      IkeSaAndRouteSnapshot observed,
      Path current,
      long now,
      List<IkeDaemonAction> actions) {
    var connection = Objects.requireNonNull(tunnel.connection());
    var sas = IkeSaQueries.of(connection.name(), observed.with(tunnel));
    // A relay can make both ends adopt a port whose packets their filters drop.
    var planned = new IkeEndpoint(tunnel.address(), connection.remotePort());
    sas.stream()
        .filter(sa -> IkeSaQueries.isUsable(sa) && !IkeEndpoint.at(sa).equals(planned))
        .forEach(sa ->
            actions.add(
                SaReconciler.terminate(tunnel.daemon(), sa, "its endpoint is not planned")));
    var newest =
        sas.stream().filter(IkeSaQueries::isUsable).reduce(IkeSa::preferredForSending).orElse(null);
    long in = sas.stream().mapToLong(IkeSaQueries::packetsIn).sum();
    long out = sas.stream().mapToLong(IkeSa::packetsOut).sum();
    long child = newest == null ? 0 : newest.newestChildId();
    boolean outage = isUnresponsive(now);
    if (in != packetsIn
        || child != newestChild
        || (tunnel.name().equals(current.via()) && !outage)) {
      unansweredSince = NEVER;
      outage = false;
      packetsOut = out;
    } else if (out > packetsOut || !current.responsive()) {
      unansweredSince = Math.min(unansweredSince, now);
    } else if (!outage) {
      unansweredSince = NEVER;
    }
    newestChild = child;
    packetsIn = in;
    boolean needed = newest == null || outage;
    if (!needed || !current.equals(path)) {
      attempt = null;
    }
    path = current;
    missingSince =
        newest == null && tunnel.name().equals(current.via()) ? Math.min(missingSince, now) : NEVER;
    if (needed
        && current.via() != null
        && RetryState.isDue(attempt, now)
        && sas.stream().noneMatch(sa -> sa.initiator() && IkeSaQueries.isConnecting(sa))) {
      attempt =
          RetryState.afterWithSlowGrowth(
              attempt, now, SaReconciler.RETRY_MIN_MILLIS, RETRY_MAX_MILLIS);
      actions.add(
          newest == null
              ? new IkeDaemonAction.Initiate(
                  tunnel.daemon(),
                  connection,
                  "end-to-end tunnel to %s is planned but not established".formatted(tunnel.name()))
              : new IkeDaemonAction.Reauthenticate(
                  tunnel.daemon(),
                  newest.id(),
                  newest.connection(),
                  "the peer may have lost the end-to-end tunnel in an outage"));
    }
  }
}
