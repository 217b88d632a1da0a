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
 * Caches the diagnosed fault of each unreachable peer and schedules repeated diagnoses with exponential backoff. The owning thread reports the unreachable peers in every round. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class DiagnosisCache {
    /**
     * The initial delay before a diagnosis is repeated. It is short because the first diagnosis may have run before the cause was visible.
     */
    static final long AGAIN_MILLIS = 5_000;

    static final long AGAIN_MILLIS_MAX = 160_000;

    /**
     * The maximum number of peers per diagnosis, which prevents a flood of test packets.
     */
    static final int AT_ONCE = 32;

    /**
     * The time that a new tunnel gets to become established before it is diagnosed.
     */
    static final long BEGINS_MILLIS = 15_000;

    /**
     * The time for which a peer must use the relay before its direct path is diagnosed. A restart of either end causes a shorter relay fallback.
     */
    static final long DETOUR_MILLIS = 30_000;

    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Map<String, Finding> findings = new HashMap<>();
    private final SortedMap<String, UnreachablePeer> silent = new TreeMap<>();
    private final Map<String, Long> since = new HashMap<>();

    /**
     * The diagnosed fault of a peer, the number of diagnoses so far, and the start time of the last diagnosis.
     */
    private record Finding(UnreachablePeer.Kind kind, @Nullable Fault fault, int times, long at) {
        long due() {
            return at + Backoff.delayAfter(AGAIN_MILLIS, times - 1, AGAIN_MILLIS_MAX);
        }
    }

    /**
     * Records that a peer is unreachable in this round, and returns its fault, or null if none has been found yet.
     */
    @Nullable Fault of(UnreachablePeer silence) {
        silent.merge(silence.key(), silence, (one, other) -> one.fell() ? one : other);
        var known = known(silence);
        return known == null ? null : known.fault();
    }

    /**
     * Returns whether the first diagnosis of the peer is still pending. The start of a second diagnosis implies that the first found nothing.
     */
    boolean isSought(UnreachablePeer silence) {
        var known = known(silence);
        return known == null || (known.fault() == null && known.times() == 1);
    }

    private @Nullable Finding known(UnreachablePeer silence) {
        var known = findings.get(silence.key());
        return known == null || known.kind() != silence.kind() ? null : known;
    }

    /**
     * Finishes a round, discards the peers that were not reported as unreachable in it, and returns the peers to diagnose now.
     */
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

    /**
     * Records the start of a diagnosis, which may not find a fault.
     */
    void searching(List<UnreachablePeer> silences, long now) {
        for (var silence : silences) {
            var known = known(silence);
            var fault = known == null ? null : known.fault();
            int times = known == null ? 0 : known.times();
            findings.put(silence.key(), new Finding(silence.kind(), fault, times + 1, now));
        }
    }

    /**
     * Stores the faults that a diagnosis found, by {@link UnreachablePeer#key}.
     */
    void found(Map<String, Fault> faults) {
        faults.forEach((key, fault) ->
                findings.computeIfPresent(
                        key,
                        (_, known) -> new Finding(known.kind(), fault, known.times(), known.at())));
    }

    /**
     * Resets the backoff of all peers, so that they are diagnosed again soon after a relevant change on the host.
     */
    void doubt() {
        findings.replaceAll((_, known) -> new Finding(known.kind(), known.fault(), 1, known.at()));
    }
}
