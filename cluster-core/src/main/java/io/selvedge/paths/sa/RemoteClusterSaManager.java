// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.model.Backoff;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.plan.RemoteClusterPathPlan.Tunnel;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one IKE SA with one remote connector. Either end may initiate. An SA with the planned
 * keys and control addresses stays in use while it works, even if the connection from which it was
 * created is no longer planned. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class RemoteClusterSaManager {
  /** The time for which the end that is not preferred waits before it initiates. */
  public static final long INITIATE_DELAY_MILLIS = 2_000;

  /**
   * The time after which an attempt to connect is replaced by one to the next address. It grows
   * each time that all addresses have been tried, because the link may be slow.
   */
  private static final long ATTEMPT_MILLIS = 6_000;

  private static final long MAX_ATTEMPT_MILLIS = 30_000;

  /** The longest delay between rejected attempts. It stays within the IKE_AUTH rate limit. */
  private static final long RETRY_MAX_MILLIS = 5_000;

  /** The time for which an unhealthy SA is retained. It doubles until a probe is answered. */
  private static final long RENEWAL_MIN_MILLIS = 4_000;

  private static final long RENEWAL_MAX_MILLIS = 60_000;

  /** The time for which the two ends may send through different SAs. */
  private static final long CROSSED_MILLIS = 5_000;

  private final SaInboundTrafficTracker activity = new SaInboundTrafficTracker();
  private @Nullable RetryState attempt;
  private @Nullable Long missingSince;
  private long healthyAt = Long.MIN_VALUE;
  private long rekeyedAt = Long.MIN_VALUE;
  private long renewalMillis = RENEWAL_MIN_MILLIS;

  /** Returns the SAs that can transport the tunnel's packets, with the SA in use last. */
  public static List<IkeSa> usable(Tunnel tunnel, List<IkeSa> sas) {
    return sas.stream()
        .filter(sa -> IkeSaQueries.isUsable(sa) && matches(sa, tunnel))
        .sorted(Comparator.comparingLong(IkeSa::newestChildId))
        .toList();
  }

  private static boolean matches(IkeSa sa, Tunnel tunnel) {
    return IkeSaQueries.haveSameKeys(sa.connection(), tunnel.inbound().name())
        && !IkeSaQueries.lacksRequiredPostQuantum(sa, tunnel.inbound())
        && IkeSaQueries.isAccepted(sa, tunnel.inbound());
  }

  /**
   * Adds the actions that the tunnel needs now.
   *
   * @param sas all IKE SAs with the remote connector
   * @param healthy whether the remote connector responds to probes through the tunnel
   */
  public void step(
      Tunnel tunnel, List<IkeSa> sas, boolean healthy, long now, List<IkeDaemonAction> actions) {
    activity.observe(sas, now);
    boolean pending = false;
    for (var sa : sas) {
      if (sa.state() == IkeSa.State.ENDING || (IkeSaQueries.isConnecting(sa) && !sa.initiator())) {
        continue; // The IKE daemon deletes these SAs itself.
      }
      if (!matches(sa, tunnel)) {
        terminate(
            sa, "its keys, key exchange or control addresses are no longer accepted", actions);
      } else if (!IkeSaQueries.isUsable(sa)) {
        pending = true;
        int round =
            attempt == null
                ? 1
                : Math.ceilDiv(attempt.tries(), Math.max(1, tunnel.outbound().size()));
        if (now - activity.since(sa) >= Math.min(round * ATTEMPT_MILLIS, MAX_ATTEMPT_MILLIS)) {
          terminate(sa, "the remote connector does not respond", actions);
        } else if (IkeSaQueries.isConnecting(sa)
            && tunnel.connections().noneMatch(each -> each.name().equals(sa.connection()))) {
          terminate(sa, "the address of the remote connector has changed", actions);
        }
      }
    }
    var usable = usable(tunnel, sas);
    if (usable.isEmpty()) {
      initiateIfDue(tunnel, pending, now, actions);
      return;
    }
    missingSince = null;
    attempt = null;
    if (healthy) {
      healthyAt = now;
      renewalMillis = RENEWAL_MIN_MILLIS;
    }
    if (now - Math.max(healthyAt, activity.since(usable.getLast())) >= renewalMillis) {
      usable.forEach(sa -> terminate(sa, "the tunnel does not respond to probes", actions));
      renewalMillis = Backoff.delayAfter(renewalMillis, 1, RENEWAL_MAX_MILLIS);
    } else {
      deleteDuplicates(tunnel, usable, now, actions);
    }
  }

  private void initiateIfDue(
      Tunnel tunnel, boolean pending, long now, List<IkeDaemonAction> actions) {
    if (missingSince == null) {
      missingSince = now;
    }
    if (pending
        || tunnel.outbound().isEmpty()
        || !RetryState.isDue(attempt, now)
        || (!tunnel.preferred() && now - missingSince < INITIATE_DELAY_MILLIS)) {
      return;
    }
    var connection =
        tunnel.outbound().get(attempt == null ? 0 : attempt.tries() % tunnel.outbound().size());
    attempt =
        RetryState.afterWithSlowGrowth(
            attempt, now, SaReconciler.RETRY_MIN_MILLIS, RETRY_MAX_MILLIS);
    actions.add(
        new IkeDaemonAction.Initiate(
            IkeDaemon.RELAY,
            connection,
            "tunnel to %s is planned but not established".formatted(tunnel.id())));
  }

  /**
   * Deletes the SAs through which neither end sends, so that no packet is lost. Each end sends
   * through its newest CHILD_SA. If both ends initiated at the same time, they can disagree on the
   * newest. The preferred end then rekeys its choice, which makes it the newest at both ends.
   */
  private void deleteDuplicates(
      Tunnel tunnel, List<IkeSa> usable, long now, List<IkeDaemonAction> actions) {
    var newest = usable.getLast();
    long since =
        Math.max(rekeyedAt, usable.stream().mapToLong(activity::since).max().orElseThrow());
    boolean crossed = false;
    for (var older : usable.subList(0, usable.size() - 1)) {
      if (!activity.isIdle(older, now)) {
        crossed = true;
      } else if (IkeSaQueries.packetsIn(newest) > 0 || usable.size() > 2) {
        terminate(older, "duplicate of a newer IKE SA", actions);
      }
    }
    if (crossed && tunnel.preferred() && now - since >= CROSSED_MILLIS) {
      rekeyedAt = now;
      actions.add(
          new IkeDaemonAction.Rekey(
              IkeDaemon.RELAY,
              newest.newestChildId(),
              newest.connection(),
              "the remote connector sends through another IKE SA"));
    }
  }

  private static void terminate(IkeSa sa, String reason, List<IkeDaemonAction> actions) {
    actions.add(SaReconciler.terminate(IkeDaemon.RELAY, sa, reason));
  }
}
