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
 * Chooses among a host's uplinks (O9), by knocks from each at the IKE daemons of peers. One is left
 * for what another does better; where all fail alike, nothing changes. Goes in rounds of a second;
 * owned by one thread.
 */
public final class UplinkSelector {
    /** Knocks at a door in a round: of an uplink in doubt, and of one that is waited for. */
    static final int BURST = 6;

    static final int TRIAL = 2;

    /** Rounds that are judged together. */
    private static final int WINDOW = 3;

    /**
     * Rounds without a loss after which a better one is returned to; doubled each time it soon
     * fails again.
     */
    static final int PATIENCE = 10;

    private static final HoldDown HOLD_DOWN = new HoldDown(PATIENCE, 320, 60);

    /**
     * Of a trouble that lasts, a metered uplink is asked in so many of the first rounds of each
     * minute.
     */
    private static final int METERED_ROUNDS = 6;

    private static final int MINUTE = 60;

    /**
     * An uplink that may be taken.
     *
     * @param doors where to knock; none before a plan tells
     */
    public record Offer(Uplink uplink, Watching watching, List<IkeProbe> doors) {
        public Offer {
            doors = List.copyOf(doors);
        }
    }

    /** When an uplink is asked while it carries. */
    public enum Watching {
        ALWAYS,
        /** When tunnels fail. */
        IN_DOUBT,
        /** The same, and seldom while that lasts. */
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

        /** By the door that answered best: a peer that is away is not the uplink's fault. */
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

    /** Begins with the one that was chosen before, if that is offered. */
    public UplinkSelector(@Nullable Uplink before) {
        chosen = before;
    }

    /** Null while none is offered. */
    public @Nullable Uplink chosen() {
        return chosen;
    }

    /** Notes the answer to a knock of this round. */
    public void answered(Uplink by, IkeProbe door) {
        var line = lines.get(by);
        if (line != null) {
            line.answers.merge(door, 1, Integer::sum);
        }
    }

    /**
     * Ends a round, chooses, and gives the knocks of the next.
     *
     * @param offers the best first
     * @param doubt whether a tunnel to a connector does not carry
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
