// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.FlapDampingPolicy;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PathQuality;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Damps flapping peer health before it affects Service load balancing. A failing link is avoided
 * immediately, and is preferred again only after a probation period that doubles with each repeated
 * failure. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class PeerHealthFlapDamper {
  /**
   * The time for which a peer must be unresponsive before its link is considered down. It is longer
   * than a failover to the relay or a stall of the link.
   */
  static final long DOWN_DELAY_MILLIS = PathQuality.STALL_MILLIS;

  static final long PROBATION_MILLIS = 2_000;
  static final long PROBATION_MAX_MILLIS = 64_000;

  /**
   * The time for which a link must stay healthy after its probation before the probation period is
   * reset.
   */
  static final long RESET_MILLIS = 120_000;

  private static final FlapDampingPolicy HOLD_DOWN =
      new FlapDampingPolicy(PROBATION_MILLIS, PROBATION_MAX_MILLIS, RESET_MILLIS + 1);

  private final Map<RecordSubjectId, PeerState> peerStates = new HashMap<>();
  private Map<RecordSubjectId, ProbeResult> probeResults = Map.of();

  /** The last result of {@link #at}, which is valid until {@link #linksValidUntil}. */
  private @Nullable Map<RecordSubjectId, FlapDampedLinkState> links;

  private long linksValidUntil;

  /**
   * The probe result for a peer: its health, and its latency class ({@code distance}) as defined in
   * {@link io.selvedge.model.PeerLatencies}.
   */
  public record ProbeResult(PathHealth health, int distance) {}

  /**
   * The damping state of one peer.
   *
   * @param since the time of the last health change
   * @param probation the time for which the peer must be healthy before its link is stable again; 0
   *     if it has never failed
   */
  private record PeerState(
      PathHealth health, long since, long probation, FlapDampedLinkState link) {
    PeerState updated(ProbeResult probed, long now) {
      var next = probed.health() == PathHealth.UNKNOWN ? health : probed.health();
      long wait = probation;
      if (health == PathHealth.HEALTHY && next != PathHealth.HEALTHY) {
        wait = HOLD_DOWN.afterFailure(probation, now - due());
      }
      var moved =
          probed.distance() == link.distance()
              ? link
              : new FlapDampedLinkState(link.state(), probed.distance(), now);
      return new PeerState(next, next == health ? since : now, wait, moved);
    }

    PeerState at(long now) {
      var state =
          switch (health) {
            case DOWN ->
                now < due()
                    ? FlapDampedLinkState.State.INTERRUPTED
                    : FlapDampedLinkState.State.DOWN;
            case DEGRADED -> FlapDampedLinkState.State.FLAPPING;
            case HEALTHY, UNKNOWN ->
                now < due() ? FlapDampedLinkState.State.FLAPPING : FlapDampedLinkState.State.STABLE;
          };
      return state == link.state()
          ? this
          : new PeerState(
              health,
              since,
              probation,
              new FlapDampedLinkState(
                  state, link.distance(), state == FlapDampedLinkState.State.DOWN ? since : now));
    }

    long due() {
      return since + (health == PathHealth.DOWN ? DOWN_DELAY_MILLIS : probation);
    }
  }

  /**
   * Records the current probe results of all peers, and forgets peers that are not in the map. The
   * map must not be modified afterwards.
   */
  @SuppressWarnings("ReferenceEquality") // the same results change no state
  public void probed(Map<RecordSubjectId, ProbeResult> peers, long now) {
    if (peers == probeResults) {
      return;
    }
    probeResults = peers;
    links = null;
    peerStates.keySet().retainAll(peers.keySet());
    peers.forEach((peer, probed) ->
        peerStates.put(
            peer,
            peerStates
                .getOrDefault(
                    peer, new PeerState(PathHealth.UNKNOWN, now, 0, FlapDampedLinkState.STABLE))
                .updated(probed, now)));
  }

  /** Returns the damped state of the link to each peer, as the same map until one can change. */
  public Map<RecordSubjectId, FlapDampedLinkState> at(long now) {
    if (links == null || now >= linksValidUntil) {
      peerStates.replaceAll((_, peerState) -> peerState.at(now));
      var current = new HashMap<RecordSubjectId, FlapDampedLinkState>();
      peerStates.forEach((peer, peerState) -> current.put(peer, peerState.link()));
      linksValidUntil = due(now);
      links = Map.copyOf(current);
    }
    return links;
  }

  /**
   * Returns the next time at which a link state can change without new probe results, or {@link
   * Long#MAX_VALUE} if there is none.
   */
  public long due(long now) {
    if (links != null && now < linksValidUntil) {
      return linksValidUntil;
    }
    return peerStates.values().stream()
        .mapToLong(PeerState::due)
        .filter(due -> due > now)
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
