// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges connectors by each other. All are probed at one pace, so what one misses while another
 * answers is its own fault, and what all miss is the uplink's: a stalled machine or a lossy link
 * condemns nobody. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
final class ConnectorWatch {
    /** Answers of another since its last: then a connector is silent. */
    static final int MISSES = 6;

    /** Of so many answers of a flawless other, a connector must have given three quarters. */
    static final int WINDOW = 40;

    /** For how long a run of misses is remembered. */
    private static final long ROUGH_MILLIS = 30_000;

    /** Two answers may pass each other, and one probe may be lost anywhere. */
    private static final int CHANCE = 2;

    /** Answers that lie closer were held up together, and are one witness. */
    private static final long APART_MILLIS = 20;

    private static final long NEVER = Long.MIN_VALUE;

    private final Map<IpAddress, Course> courses = new HashMap<>();

    private static final class Course {
        /** By the other's address, how often it answered since this did. */
        private final Map<IpAddress, Integer> missed = new HashMap<>();

        private int rough;
        private long roughAt;
        private long soundSince = NEVER;
        private long answeredAt = NEVER / 2;
        private int answers;
        private boolean lossy;

        /** Its longest run of misses of late. */
        int roughness(long now) {
            return now - roughAt < ROUGH_MILLIS ? rough : 0;
        }

        int behind() {
            return Math.max(0, missed.values().stream().reduce(0, Math::max) - CHANCE);
        }
    }

    /** Those whose tunnels stand; of each that is new, nothing is known. */
    void watch(Set<IpAddress> connectors) {
        if (!courses.keySet().equals(connectors)) {
            courses.keySet().retainAll(connectors);
            connectors.forEach(address -> courses.computeIfAbsent(address, _ -> new Course()));
            for (var course : courses.values()) {
                course.missed.keySet().retainAll(connectors);
                course.answers = 0;
                course.lossy = false;
            }
        }
    }

    /** Notes an answer; true when another connector is at fault by now. */
    boolean answered(IpAddress address, long now) {
        var own = courses.get(address);
        if (own == null) {
            return false;
        }
        var others =
                courses.entrySet().stream()
                        .filter(each -> !each.getKey().equals(address))
                        .map(Map.Entry::getValue)
                        .toList();
        int run = own.soundSince == NEVER ? 0 : own.behind();
        own.missed.clear();
        if (run > 0 && run >= own.roughness(now)) {
            own.rough = run;
            own.roughAt = now;
        }
        if (own.soundSince == NEVER
                || others.stream().anyMatch(other -> run > other.roughness(now))) {
            own.soundSince = now;
        }
        if (now - own.answeredAt >= APART_MILLIS) {
            others.forEach(other -> other.missed.merge(address, 1, Integer::sum));
        }
        own.answeredAt = now;
        if (++own.answers >= WINDOW) {
            own.lossy = false;
            for (var other : others) {
                other.lossy = own.roughness(now) == 0 && 4 * other.answers < 3 * WINDOW;
                other.soundSince =
                        other.lossy && other.soundSince != NEVER ? now : other.soundSince;
            }
            courses.values().forEach(course -> course.answers = 0);
        }
        return courses.keySet().stream().anyMatch(each -> fault(each, now) != null);
    }

    /** What speaks against a connector; null for nothing. */
    @Nullable String fault(IpAddress address, long now) {
        var own = courses.get(address);
        if (own == null) {
            return null;
        }
        for (var witness : own.missed.entrySet()) {
            if (witness.getValue()
                    >= MISSES
                            + 2
                                    * Objects.requireNonNull(courses.get(witness.getKey()))
                                            .roughness(now)) {
                return "silent, while another connector answers";
            }
        }
        boolean outdone =
                own.lossy
                        && courses.values().stream()
                                .anyMatch(other -> !other.lossy && other.behind() == 0);
        return outdone ? "it loses probes, while another connector loses none" : null;
    }

    /** Whether it has answered at all. */
    boolean isHeard(IpAddress address) {
        var own = courses.get(address);
        return own != null && own.soundSince != NEVER;
    }

    /** Whether it has answered as well as the others for so long. */
    boolean isSound(IpAddress address, long millis, long now) {
        var own = courses.get(address);
        return own != null
                && own.soundSince != NEVER
                && own.behind() == 0
                && !own.lossy
                && now - own.soundSince >= millis;
    }
}
