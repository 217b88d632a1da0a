// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Backoff;
import io.selvedge.paths.PeerHealth.Fault;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Why peers are silent, as far as it was found, and when it is to be searched again: seldom where
 * nothing changes. Owned by one thread, which says in each round who is silent; times are
 * milliseconds of a clock that never jumps.
 */
final class DiagnosisCache {
    /** Soon after the first time, which may have come before what shows the reason. */
    static final long AGAIN_MILLIS = 5_000;

    static final long AGAIN_MILLIS_MAX = 160_000;

    /** More at once would be a flood of their own. */
    static final int AT_ONCE = 32;

    /** A tunnel that never stood may take as long: until then, that it begins is its reason. */
    static final long BEGINS_MILLIS = 15_000;

    /** A direct path is left for less than that when one of its ends starts anew. */
    static final long DETOUR_MILLIS = 30_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Map<String, Finding> findings = new HashMap<>();
    private final SortedMap<String, UnreachablePeer> silent = new TreeMap<>();
    private final Map<String, Long> since = new HashMap<>();

    /** What was found, how often it was searched, and when last. */
    private record Finding(UnreachablePeer.Kind kind, @Nullable Fault fault, int times, long at) {
        long due() {
            return at + Backoff.delayAfter(AGAIN_MILLIS, times - 1, AGAIN_MILLIS_MAX);
        }
    }

    /** Notes that a peer is silent in this round; why, once that was found. */
    @Nullable Fault of(UnreachablePeer silence) {
        silent.merge(silence.key(), silence, (one, other) -> one.fell() ? one : other);
        var known = known(silence);
        return known == null ? null : known.fault();
    }

    /** Whether the first search is yet to end: one that began again was in vain. */
    boolean isSought(UnreachablePeer silence) {
        var known = known(silence);
        return known == null || (known.fault() == null && known.times() == 1);
    }

    private @Nullable Finding known(UnreachablePeer silence) {
        var known = findings.get(silence.key());
        return known == null || known.kind() != silence.kind() ? null : known;
    }

    /** Ends a round: who was not silent in it is forgotten. Those to search for now. */
    List<UnreachablePeer> endRound(long now) {
        findings.keySet().retainAll(silent.keySet());
        since.keySet().retainAll(silent.keySet());
        silent.keySet().forEach(key -> since.putIfAbsent(key, now));
        var due =
                silent.values().stream()
                        .filter(silence -> dueAt(silence) <= now && !isBeginning(silence, now))
                        .sorted(Comparator.comparingLong(this::dueAt))
                        .limit(AT_ONCE)
                        .toList();
        silent.clear();
        return due;
    }

    private boolean isBeginning(UnreachablePeer silence, long now) {
        long patience =
                switch (silence.kind()) {
                    case TUNNEL -> silence.fell() ? 0 : BEGINS_MILLIS;
                    case SHORTCUT -> DETOUR_MILLIS;
                    case ANSWERS, TCP, UDP -> 0;
                };
        return now - since.getOrDefault(silence.key(), now) < patience;
    }

    private long dueAt(UnreachablePeer silence) {
        var known = known(silence);
        return known == null ? NEVER : known.due();
    }

    /** Notes that a search begins, which may bring nothing. */
    void searching(List<UnreachablePeer> silences, long now) {
        for (var silence : silences) {
            var known = known(silence);
            var fault = known == null ? null : known.fault();
            int times = known == null ? 0 : known.times();
            findings.put(silence.key(), new Finding(silence.kind(), fault, times + 1, now));
        }
    }

    /** Takes what a search brought, by {@link UnreachablePeer#key}. */
    void found(Map<String, Fault> faults) {
        faults.forEach((key, fault) ->
                findings.computeIfPresent(
                        key,
                        (_, known) -> new Finding(known.kind(), fault, known.times(), known.at())));
    }

    /** Has all of them searched again soon, for something changed that may be the reason. */
    void doubt() {
        findings.replaceAll((_, known) -> new Finding(known.kind(), known.fault(), 1, known.at()));
    }
}
