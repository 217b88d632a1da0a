// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.status.ObservedObject.Stated;
import io.selvedge.kube.status.StatusCondition.Truth;
import io.selvedge.ratelimit.Rate;
import io.selvedge.ratelimit.TokenBucket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Decides when a changed status condition is written to Kubernetes.
 * <p>A change to True is written immediately. A change of readiness to False or Unknown is written only if it persists, because tunnels flap briefly and nodes are unresponsive while a cloud node restarts. Writes for an object whose status changes continually are rate-limited. Not thread-safe.
 */
final class StatusDebouncer {
    private static final Duration FALSE_LASTS = Duration.ofSeconds(20);
    private static final Duration UNKNOWN_LASTS = Duration.ofMinutes(2);

    /**
     * The number of changes to an object that are written without delay before the rate limit applies.
     */
    private static final Rate WRITE_RATE = new Rate(1, 300, 4);

    /**
     * The shorter write interval for a change of the Accepted condition, because a user has edited the object and is waiting for the result.
     */
    private static final Duration MOMENT = Duration.ofSeconds(10);

    private final Map<String, Pace> paces = new HashMap<>();

    /**
     * The status changes that are due to be written.
     * @param again the time at which more changes may become due without any new input
     */
    record Due(List<StatusChange> changes, Instant again) {}

    /**
     * A new condition status that is not written before its due time.
     */
    private record Doubt(Truth truth, Instant due) {}

    /**
     * The rate limit and debounce state for one generation of one object.
     */
    private static final class Pace {
        private final String uid;
        private final long generation;
        private final Map<ConditionType, Doubt> doubts = new EnumMap<>(ConditionType.class);
        private final TokenBucket writes;
        private Instant written;

        Pace(ObservedObject object, Instant now) {
            this.uid = object.uid();
            this.generation = object.generation();
            this.writes = new TokenBucket(WRITE_RATE, now);
            this.written = now;
        }

        boolean isOf(ObservedObject object) {
            return uid.equals(object.uid()) && generation == object.generation();
        }

        /**
         * Returns the earliest time at which the next change may be written.
         */
        Instant free(boolean ofAccepted, Instant now) {
            var free = now.plusMillis(writes.millisUntil(1, now));
            return ofAccepted && written.plus(MOMENT).isBefore(free) ? written.plus(MOMENT) : free;
        }

        void take(Instant now) {
            written = now;
            var _ = writes.tryTakeWhole(now);
        }

        boolean isDue(ConditionType respect, Truth found, Instant now) {
            var doubt = doubts.get(respect);
            if (doubt == null || doubt.truth() != found) {
                var due =
                        respect == ConditionType.ACCEPTED || found == Truth.TRUE
                                ? now
                                : now.plus(found == Truth.FALSE ? FALSE_LASTS : UNKNOWN_LASTS);
                doubt = new Doubt(found, due);
                doubts.put(respect, doubt);
            }
            return !now.isBefore(doubt.due());
        }
    }

    /**
     * Returns the status changes that are due for the given objects. Nodes are ordered last, because there are many of them.
     * @param found returns the current conditions of an object, or none if they cannot be computed yet
     * @param now the current time on a monotonic clock
     * @param date the current wall-clock time, in whole seconds
     */
    Due of(
            Collection<ObservedObject> objects,
            Function<ObservedObject, SortedMap<ConditionType, StatusCondition>> found,
            Instant now,
            Instant date) {
        var there = new HashSet<String>();
        var changes = new ArrayList<StatusChange>();
        var again = Instant.MAX;
        for (var object : objects) {
            there.add(object.place());
            var findings = found.apply(object);
            if (findings.isEmpty()) {
                continue;
            }
            var pace = paces.get(object.place());
            if (pace == null || !pace.isOf(object)) {
                pace = new Pace(object, now);
                paces.put(object.place(), pace);
            }
            var next = object.saying(next(object, findings, pace, now, date));
            var free =
                    pace.free(
                            !Objects.equals(
                                    next.said().get(ConditionType.ACCEPTED),
                                    object.said().get(ConditionType.ACCEPTED)),
                            now);
            if (next.equals(object)) {
                again = earliest(again, pace, now);
            } else if (now.isBefore(free)) {
                again = again.isBefore(free) ? again : free;
            } else {
                changes.add(new StatusChange(object, next));
                again = earliest(again, pace, now);
            }
        }
        paces.keySet().retainAll(there);
        changes.sort(Comparator.comparing(change -> change.next().isNode()));
        return new Due(List.copyOf(changes), again);
    }

    private static Instant earliest(Instant again, Pace pace, Instant now) {
        return pace.doubts.values().stream()
                .map(Doubt::due)
                .filter(due -> due.isAfter(now) && due.isBefore(again))
                .min(Comparator.naturalOrder())
                .orElse(again);
    }

    private static SortedMap<ConditionType, Stated> next(
            ObservedObject object,
            SortedMap<ConditionType, StatusCondition> findings,
            Pace pace,
            Instant now,
            Instant date) {
        var next = new TreeMap<ConditionType, Stated>();
        findings.forEach((respect, finding) -> {
            var said = object.said().get(respect);
            if (said != null && said.finding().truth() == finding.truth()) {
                pace.doubts.remove(respect);
                next.put(respect, new Stated(finding, object.generation(), said.since()));
            } else if (pace.isDue(respect, finding.truth(), now)) {
                next.put(respect, new Stated(finding, object.generation(), date));
            } else if (said != null) {
                next.put(respect, said);
            }
        });
        return next;
    }

    /**
     * Records a write for rate limiting. Must be called for each change that was written.
     */
    void wrote(StatusChange change, Instant now) {
        var pace = paces.get(change.next().place());
        if (pace != null) {
            pace.take(now);
        }
    }
}
