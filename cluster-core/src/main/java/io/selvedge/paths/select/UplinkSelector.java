// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.HoldDown;
import io.selvedge.paths.IkeProbe;
import io.selvedge.plan.Uplink;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects one of a host's uplinks by sending IKE probes from each uplink to the IKE daemons of peers. The selector leaves a failing uplink only if another uplink performs better, so nothing changes if all uplinks fail equally. Works in rounds of one second. Not thread-safe.
 */
public final class UplinkSelector {
    /**
     * The number of IKE probes per endpoint and round while the active uplink is suspect. A preferred uplink that is awaiting failback gets {@link #TRIAL_PROBES} instead.
     */
    static final int BURST = 6;

    static final int TRIAL = 2;

    /**
     * The number of recent rounds that are evaluated together.
     */
    private static final int WINDOW = 3;

    /**
     * The number of loss-free rounds required before failing back to a preferred uplink. The number doubles each time that uplink fails again soon after a failback.
     */
    static final int PATIENCE = 10;

    private static final HoldDown HOLD_DOWN = new HoldDown(PATIENCE, 320, 60);

    /**
     * The number of rounds at the start of each minute in which a metered uplink is probed during a prolonged failure.
     */
    private static final int METERED_ROUNDS = 6;

    private static final int MINUTE = 60;

    /**
     * An uplink that can be selected.
     * @param endpoints the IKE daemons to probe; empty until a plan is available
     */
    public record Offer(Uplink uplink, Watching watching, List<IkeProbe> doors) {
        public Offer {
            doors = List.copyOf(doors);
        }
    }

    /**
     * The policy for probing an uplink while it is active.
     */
    public enum Watching {
        ALWAYS,
        /**
         * The uplink is probed only when tunnels fail.
         */
        IN_DOUBT,
        /**
         * The uplink is probed only when tunnels fail, and at a reduced rate if the failure persists.
         */
        METERED
    }

    private record Round(int sent, int answered) {}

    private static final class Line {
        final Deque<Round> rounds = new ArrayDeque<>();
        final Map<IkeProbe, Integer> answers = new HashMap<>();
        @Nullable IkeProbe favourite;
        int asking;
        long askedSince;
        int clean;
        long patience = PATIENCE;

        /**
         * Finishes the round, counting only the endpoint with the most replies, so that an offline peer does not count against the uplink.
         */
        void conclude() {
            if (asking > 0) {
                var best =
                        answers.entrySet().stream()
                                .max(
                                        Map.Entry.<IkeProbe, Integer>comparingByValue()
                                                .thenComparing(Map.Entry.comparingByKey()));
                int answered = Math.min(asking, best.map(Map.Entry::getValue).orElse(0));
                favourite = best.map(Map.Entry::getKey).orElse(null);
                clean = answered == asking ? clean + 1 : 0;
                rounds.addLast(new Round(asking, answered));
            }
            if (!rounds.isEmpty() && (asking == 0 || rounds.size() > WINDOW)) {
                rounds.removeFirst();
            }
            answers.clear();
        }

        int sent() {
            return rounds.stream().mapToInt(Round::sent).sum();
        }

        int lost() {
            return sent() - rounds.stream().mapToInt(Round::answered).sum();
        }

        boolean isDead() {
            return new Round(BURST, 0).equals(rounds.peekLast());
        }

        boolean isBad() {
            return isDead() || (sent() >= 2 * BURST && 5 * lost() >= sent());
        }

        boolean isBetterThan(Line bad) {
            return bad.isDead()
                    ? !rounds.isEmpty() && 2 * rounds.getLast().answered() > rounds.getLast().sent()
                    : sent() >= 2 * BURST && 10 * lost() <= sent();
        }
    }

    private final Map<Uplink, Line> lines = new HashMap<>();
    private @Nullable Uplink chosen;
    private long round;
    private long returnedAt = Long.MIN_VALUE / 2;

    /**
     * Creates a selector that starts with the previously selected uplink, if that uplink is still a candidate.
     */
    public UplinkSelector(@Nullable Uplink before) {
        chosen = before;
    }

    /**
     * Returns the selected uplink, or null if there are no candidates.
     */
    public @Nullable Uplink chosen() {
        return chosen;
    }

    /**
     * Records a reply to an IKE probe that was sent from the given uplink in this round.
     */
    public void answered(Uplink by, IkeProbe door) {
        var line = lines.get(by);
        if (line != null) {
            line.answers.merge(door, 1, Integer::sum);
        }
    }

    /**
     * Finishes the current round, selects an uplink, and returns the IKE probes to send from each uplink in the next round.
     * @param candidates the available uplinks, in order of preference
     * @param tunnelsFailing whether the tunnels to the connectors are unhealthy
     */
    public Map<Uplink, List<IkeProbe>> next(List<Offer> offers, boolean doubt) {
        round++;
        var uplinks = offers.stream().map(Offer::uplink).toList();
        lines.keySet().retainAll(uplinks);
        uplinks.forEach(each -> line(each).conclude());
        var knocks = new LinkedHashMap<Uplink, List<IkeProbe>>();
        var taken = uplinks.isEmpty() ? null : choose(uplinks);
        chosen = taken;
        if (taken == null || uplinks.size() == 1) {
            return knocks;
        }
        boolean better = true;
        for (var offer : offers) {
            int times;
            if (offer.uplink().equals(taken)) {
                better = false;
                times =
                        doubt || line(taken).lost() > 0
                                ? BURST
                                : offer.watching() == Watching.ALWAYS ? 1 : 0;
            } else {
                times = line(taken).isBad() ? BURST : better ? TRIAL : 0;
            }
            knocks.put(offer.uplink(), ask(offer, times));
        }
        return knocks;
    }

    private Uplink choose(List<Uplink> uplinks) {
        var before = chosen;
        if (before == null || !uplinks.contains(before)) {
            return uplinks.stream()
                    .filter(each -> !line(each).isBad())
                    .findFirst()
                    .orElse(uplinks.getFirst());
        }
        var carrying = line(before);
        for (var each : uplinks) {
            var other = line(each);
            if (!each.equals(before) && carrying.isBad() && other.isBetterThan(carrying)) {
                carrying.patience = HOLD_DOWN.afterFailure(carrying.patience, round - returnedAt);
                carrying.clean = 0;
                return each;
            }
            if (uplinks.indexOf(each) < uplinks.indexOf(before) && other.clean >= other.patience) {
                returnedAt = round;
                return each;
            }
        }
        return before;
    }

    private List<IkeProbe> ask(Offer offer, int times) {
        var line = line(offer.uplink());
        if (times == 0) {
            line.askedSince = round;
            line.clean = 0;
        }
        boolean spared =
                offer.watching() == Watching.METERED
                        && (round - line.askedSince) % MINUTE > METERED_ROUNDS;
        line.asking = spared ? 0 : times;
        var favourite = line.favourite;
        var doors =
                times < BURST && favourite != null && offer.doors().contains(favourite)
                        ? List.of(favourite)
                        : offer.doors();
        var knocks = new ArrayList<IkeProbe>();
        doors.forEach(door -> knocks.addAll(Collections.nCopies(line.asking, door)));
        return knocks;
    }

    private Line line(Uplink uplink) {
        return lines.computeIfAbsent(uplink, _ -> new Line());
    }
}
