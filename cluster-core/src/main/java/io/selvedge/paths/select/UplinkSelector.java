// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.FlapDampingPolicy;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.Uplink;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Selects one of a host's uplinks by sending IKE probes from each uplink to the IKE daemons of
 * peers. The selector leaves a failing uplink only if another uplink performs better, so nothing
 * changes if all uplinks fail equally, until no tunnel has left the site for a minute. Works in
 * rounds of one second, or longer on a slow link. Not thread-safe.
 */
public final class UplinkSelector {
  /**
   * The number of IKE probes sent to each endpoint per one-second round while the active uplink
   * appears to be failing. A preferred uplink that is being tested for recovery gets only {@link
   * #TRIAL_PROBES}.
   */
  static final int BURST_PROBES = 6;

  static final int TRIAL_PROBES = 2;

  /** The number of recent rounds that are evaluated together. */
  private static final int WINDOW_ROUNDS = 3;

  /**
   * The number of loss-free rounds required before failing back to a preferred uplink. The number
   * doubles each time that uplink fails again soon after a failback.
   */
  static final int FAILBACK_ROUNDS = 10;

  private static final FlapDampingPolicy HOLD_DOWN =
      new FlapDampingPolicy(FAILBACK_ROUNDS, 320, 60);

  /**
   * The number of rounds at the start of each minute in which a metered uplink is probed during a
   * prolonged failure.
   */
  private static final int METERED_ROUNDS = 6;

  private static final int ROUNDS_PER_MINUTE = 60;

  /** The time for which an uplink that passes IKE probes, but no tunnels, is avoided. */
  private static final int AVOIDED_ROUNDS = 60 * ROUNDS_PER_MINUTE;

  /**
   * An uplink that can be selected.
   *
   * @param endpoints the IKE daemons to probe; empty until a plan is available
   */
  public record Candidate(Uplink uplink, ProbePolicy policy, List<IkeEndpoint> endpoints) {
    public Candidate {
      endpoints = List.copyOf(endpoints);
    }
  }

  /** The policy for probing an uplink while it is active. */
  public enum ProbePolicy {
    ALWAYS,
    /** The uplink is probed only when tunnels fail. */
    ON_FAILURE,
    /**
     * The uplink is probed only when tunnels fail, and at a reduced rate if the failure persists.
     */
    METERED
  }

  private record ProbeRound(int sent, int answered) {}

  private static final class UplinkStats {
    final Deque<ProbeRound> rounds = new ArrayDeque<>();
    final Map<IkeEndpoint, Integer> answers = new HashMap<>();
    @Nullable IkeEndpoint bestEndpoint;
    int probesPerEndpoint;
    long probingSince;
    int lossFreeRounds;
    long avoidedUntil;
    long failbackRounds = FAILBACK_ROUNDS;

    /**
     * Finishes the round, counting only the endpoint with the most replies, so that an offline peer
     * does not count against the uplink.
     */
    void finishRound() {
      if (probesPerEndpoint > 0) {
        var best =
            answers.entrySet().stream()
                .max(
                    Map.Entry.<IkeEndpoint, Integer>comparingByValue()
                        .thenComparing(Map.Entry.comparingByKey()));
        int answered = Math.min(probesPerEndpoint, best.map(Map.Entry::getValue).orElse(0));
        bestEndpoint = best.map(Map.Entry::getKey).orElse(null);
        lossFreeRounds = answered == probesPerEndpoint ? lossFreeRounds + 1 : 0;
        rounds.addLast(new ProbeRound(probesPerEndpoint, answered));
      }
      if (!rounds.isEmpty() && (probesPerEndpoint == 0 || rounds.size() > WINDOW_ROUNDS)) {
        rounds.removeFirst();
      }
      answers.clear();
    }

    int sent() {
      return rounds.stream().mapToInt(ProbeRound::sent).sum();
    }

    int lost() {
      return sent() - rounds.stream().mapToInt(ProbeRound::answered).sum();
    }

    boolean isDown() {
      return new ProbeRound(BURST_PROBES, 0).equals(rounds.peekLast());
    }

    boolean isFailing() {
      return isDown() || (sent() >= 2 * BURST_PROBES && 5 * lost() >= sent());
    }

    boolean isBetterThan(UplinkStats failing) {
      return failing.isDown()
          ? !rounds.isEmpty() && 2 * rounds.getLast().answered() > rounds.getLast().sent()
          : sent() >= 2 * BURST_PROBES && 10 * lost() <= sent();
    }
  }

  private final Map<Uplink, UplinkStats> statsByUplink = new HashMap<>();
  private @Nullable Uplink chosen;
  private long round;
  private int isolatedRounds;
  private long failbackRound = Long.MIN_VALUE / 2;

  /**
   * Creates a selector that starts with the previously selected uplink, if that uplink is still a
   * candidate.
   */
  public UplinkSelector(@Nullable Uplink before) {
    chosen = before;
  }

  /** Returns the selected uplink, or null if there are no candidates. */
  public @Nullable Uplink chosen() {
    return chosen;
  }

  /** Records a reply to an IKE probe that was sent from the given uplink in this round. */
  public void answered(Uplink uplink, IkeEndpoint endpoint) {
    var stats = statsByUplink.get(uplink);
    if (stats != null) {
      stats.answers.merge(endpoint, 1, Integer::sum);
    }
  }

  /** Records, once per round, whether all tunnels that leave the site are down. */
  public void observeIsolation(boolean isolated) {
    isolatedRounds = isolated ? isolatedRounds + 1 : 0;
  }

  /**
   * Finishes the current round, selects an uplink, and returns the IKE probes to send from each
   * uplink in the next round.
   *
   * @param candidates the available uplinks, in order of preference
   * @param tunnelsFailing whether the tunnels to the connectors are unhealthy
   */
  public Map<Uplink, List<IkeEndpoint>> next(List<Candidate> candidates, boolean tunnelsFailing) {
    round++;
    var uplinks = candidates.stream().map(Candidate::uplink).toList();
    statsByUplink.keySet().retainAll(uplinks);
    uplinks.forEach(each -> stats(each).finishRound());
    var probes = new LinkedHashMap<Uplink, List<IkeEndpoint>>();
    var selected = uplinks.isEmpty() ? null : choose(uplinks);
    isolatedRounds = Objects.equals(selected, chosen) ? isolatedRounds : 0;
    chosen = selected;
    if (selected == null || uplinks.size() == 1) {
      return probes;
    }
    boolean preferred = true;
    for (var candidate : candidates) {
      int times;
      if (candidate.uplink().equals(selected)) {
        preferred = false;
        times =
            tunnelsFailing || stats(selected).lost() > 0
                ? BURST_PROBES
                : candidate.policy() == ProbePolicy.ALWAYS ? 1 : 0;
      } else {
        times = stats(selected).isFailing() ? BURST_PROBES : preferred ? TRIAL_PROBES : 0;
      }
      probes.put(candidate.uplink(), planProbes(candidate, times));
    }
    return probes;
  }

  private Uplink choose(List<Uplink> uplinks) {
    var before = chosen;
    if (before == null || !uplinks.contains(before)) {
      return uplinks.stream()
          .filter(each -> !stats(each).isFailing())
          .findFirst()
          .orElse(uplinks.getFirst());
    }
    var active = stats(before);
    // The probes do not show whether an uplink passes ESP, or only TCP.
    if (isolatedRounds >= ROUNDS_PER_MINUTE) {
      active.avoidedUntil = active.isFailing() ? 0 : round + AVOIDED_ROUNDS;
      return uplinks.get((uplinks.indexOf(before) + 1) % uplinks.size());
    }
    for (var each : uplinks) {
      var other = stats(each);
      if (round < other.avoidedUntil) {
        continue;
      }
      if (!each.equals(before) && active.isFailing() && other.isBetterThan(active)) {
        active.failbackRounds =
            HOLD_DOWN.afterFailure(active.failbackRounds, round - failbackRound);
        active.lossFreeRounds = 0;
        return each;
      }
      if (uplinks.indexOf(each) < uplinks.indexOf(before)
          && other.lossFreeRounds >= other.failbackRounds) {
        failbackRound = round;
        return each;
      }
    }
    return before;
  }

  private List<IkeEndpoint> planProbes(Candidate candidate, int times) {
    var stats = stats(candidate.uplink());
    if (times == 0) {
      stats.probingSince = round;
      stats.lossFreeRounds = 0;
    }
    boolean throttled =
        candidate.policy() == ProbePolicy.METERED
            && (round - stats.probingSince) % ROUNDS_PER_MINUTE > METERED_ROUNDS;
    stats.probesPerEndpoint = throttled ? 0 : times;
    var bestEndpoint = stats.bestEndpoint;
    var endpoints =
        times < BURST_PROBES && bestEndpoint != null && candidate.endpoints().contains(bestEndpoint)
            ? List.of(bestEndpoint)
            : candidate.endpoints();
    var probes = new ArrayList<IkeEndpoint>();
    endpoints.forEach(
        endpoint -> probes.addAll(Collections.nCopies(stats.probesPerEndpoint, endpoint)));
    return probes;
  }

  private UplinkStats stats(Uplink uplink) {
    return statsByUplink.computeIfAbsent(uplink, _ -> new UplinkStats());
  }
}
