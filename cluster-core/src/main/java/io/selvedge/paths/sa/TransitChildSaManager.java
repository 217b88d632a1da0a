// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.IkeSaQueries;
import io.selvedge.paths.PeerIkeSas;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one transit CHILD_SA (a CHILD_SA for relayed traffic) to each of a node's relays, and
 * directs traffic to the preferred relay. All transit CHILD_SAs have the same traffic selectors, so
 * packets use the newest. If its IKE SA is deleted, the next newest takes over immediately. Not
 * thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class TransitChildSaManager {
  /**
   * The time for which a CHILD_SA to a relay must exist before traffic is moved to that relay. The
   * delay gives other nodes time to establish their own CHILD_SAs to the relay.
   */
  static final long SETTLE_MILLIS = 3_000;

  /**
   * The time for which a missing CHILD_SA is tolerated, because a listing taken during a rekey may
   * show no CHILD_SA.
   */
  private static final long REKEY_GAP_MILLIS = 1_000;

  /**
   * The least time allowed for one IKE exchange before the next is started. Exchanges must not
   * overlap, because CHILD_SA ids are assigned at initiation, and the ids must show which CHILD_SA
   * was established last.
   */
  private static final long EXCHANGE_MILLIS = 1_000;

  private static final long RETRY_MIN_MILLIS = 2_000;
  private static final long RETRY_MAX_MILLIS = 1_800_000;

  /**
   * The maximum retry delay for a connector. It is short because the connector may be the only path
   * to the cloud.
   */
  private static final long RETRY_CONNECTOR_MILLIS = 4_000;

  /**
   * The number of failed attempts to add a CHILD_SA for relayed traffic after which the whole IKE
   * SA is recreated. The peer applies the configuration that it had when the IKE SA was created, so
   * only a new IKE SA picks up a newer configuration.
   */
  private static final int MAX_ATTEMPTS = 2;

  private final ProbeReplyLog probes;
  private final Map<String, TransitSa> established = new HashMap<>();
  private final Map<String, RetryState> attempts = new HashMap<>();
  private @Nullable PeerTunnelPlan activeRelay;
  private long newestChildId;

  /** The start of the IKE exchange that is in progress, and the fabric address of its peer. */
  private long exchangeAt;

  private @Nullable IpAddress exchangeWith;

  private boolean settled = true;

  private record TransitSa(long since, long seenAt, long childId) {}

  public TransitChildSaManager(ProbeReplyLog probes) {
    this.probes = probes;
  }

  /** Records which of the peers currently have a CHILD_SA for relayed (transit) traffic. */
  public void observe(
      List<PeerTunnelPlan> peers, NodeNetworkPlan plan, IkeSaAndRouteSnapshot observed, long now) {
    long highest = 0;
    for (var peer : peers) {
      long childId = PeerIkeSas.with(peer, observed).newestTransitId(plan.ownAddress());
      var known = established.get(peer.name());
      highest = Math.max(highest, childId);
      if (childId != 0) {
        established.put(
            peer.name(), new TransitSa(known == null ? now : known.since(), now, childId));
      } else if (known != null
          && (now - known.seenAt() >= REKEY_GAP_MILLIS || observed.with(peer).isEmpty())) {
        established.remove(peer.name());
      }
    }
    var names = peers.stream().map(PeerTunnelPlan::name).toList();
    established.keySet().retainAll(names);
    attempts
        .keySet()
        .retainAll(
            peers.stream().map(peer -> Objects.requireNonNull(peer.connection()).name()).toList());
    if (highest != newestChildId) {
      newestChildId = highest;
      exchangeWith = null;
    }
    settled = true;
  }

  /** Forgets the CHILD_SA for relayed traffic of a peer whose IKE SA is being deleted. */
  public void drop(PeerTunnelPlan peer) {
    established.remove(peer.name());
  }

  public boolean hasTransit(PeerTunnelPlan peer) {
    return established.containsKey(peer.name());
  }

  /** Returns the relay selected by the last call to {@link #choose}, or null if there is none. */
  public @Nullable PeerTunnelPlan activeRelay() {
    return activeRelay;
  }

  /**
   * Returns whether all CHILD_SAs for relayed traffic are set up, or have failed repeatedly, and
   * the preferred relay is in use.
   */
  public boolean isSettled() {
    return settled;
  }

  /**
   * Adds an action that creates a missing CHILD_SA for relayed traffic, for the first peer that
   * lacks one and is {@code eligible}.
   */
  public void createMissing(
      List<PeerTunnelPlan> peers,
      IkeSaAndRouteSnapshot observed,
      Predicate<PeerTunnelPlan> eligible,
      long now,
      List<IkeDaemonAction> actions) {
    for (var peer : peers) {
      var connection = Objects.requireNonNull(peer.connection());
      var planned = PeerIkeSas.with(peer, observed).planned();
      if (planned.stream().anyMatch(each -> IkeSaQueries.hasTransit(each, connection))) {
        attempts.remove(connection.name());
      } else if (!planned.isEmpty()) {
        var last = attempts.get(connection.name());
        settled &= last != null && last.tries() > MAX_ATTEMPTS;
        if (mayExchange(now) && RetryState.isDue(last, now) && eligible.test(peer)) {
          var next =
              RetryState.after(
                  last,
                  now,
                  RETRY_MIN_MILLIS,
                  peer.daemon() == PeerTunnelPlan.IkeDaemon.RELAY
                      ? RETRY_CONNECTOR_MILLIS
                      : RETRY_MAX_MILLIS);
          attempts.put(connection.name(), next);
          exchangeAt = now;
          exchangeWith = peer.address();
          actions.add(
              next.tries() % (MAX_ATTEMPTS + 1) == 0
                  ? SaReconciler.terminate(
                      peer.daemon(),
                      planned.getLast(),
                      "failed to add the planned transit CHILD_SA")
                  : new IkeDaemonAction.AddTransitSa(
                      peer.daemon(),
                      connection,
                      "relay " + peer.name() + " has no transit CHILD_SA"));
        }
      }
    }
  }

  /**
   * Selects the relay: the first peer whose CHILD_SA for relayed traffic has existed for {@link
   * #SETTLE_MILLIS}. Packets use the newest CHILD_SA, so the selected CHILD_SA is rekeyed if it is
   * not the newest.
   */
  public void choose(List<PeerTunnelPlan> peers, long now, List<IkeDaemonAction> actions) {
    var before = activeRelay == null ? null : activeRelay.name();
    var candidates = peers.stream().filter(this::hasTransit).toList();
    Predicate<PeerTunnelPlan> ready =
        peer -> peer.name().equals(before) || now - of(peer).since() >= SETTLE_MILLIS;
    var chosen =
        candidates.stream()
            .filter(ready)
            .findFirst()
            .or(() -> candidates.stream().max(Comparator.comparingLong(peer -> of(peer).childId())))
            .orElse(null);
    activeRelay = chosen;
    if (chosen == null) {
      return;
    }
    boolean isNewest =
        established.values().stream().allMatch(other -> other.childId() <= of(chosen).childId());
    settled &= isNewest && chosen.equals(candidates.getFirst());
    if (!isNewest && mayExchange(now) && of(chosen).seenAt() == now) {
      exchangeAt = now;
      exchangeWith = chosen.address();
      actions.add(
          new IkeDaemonAction.Rekey(
              chosen.daemon(),
              of(chosen).childId(),
              Objects.requireNonNull(chosen.connection()).name(),
              chosen.name() + " is the preferred relay"));
    }
  }

  private boolean mayExchange(long now) {
    return exchangeWith == null
        || now - exchangeAt
            >= Math.max(EXCHANGE_MILLIS, probes.quality(exchangeWith).exchangeMillis());
  }

  private TransitSa of(PeerTunnelPlan peer) {
    return Objects.requireNonNull(established.get(peer.name()));
  }
}
