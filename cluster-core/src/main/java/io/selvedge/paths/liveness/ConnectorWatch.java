// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Judges connectors by each other. All are probed at one pace, so what one misses while another
 * answers is its own fault, and what all miss is the uplink's: a stalled machine or a lossy link
 * condemns nobody. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class ConnectorWatch {
    /** Answers of another since its last: then a connector is silent. */
    public static final int MISSES = 6;

    /** So many of its last probes are remembered. */
    private static final int WINDOW = 40;

    /** Lost of these, where another lost none: then a connector loses probes. */
    private static final int LOSSY = WINDOW / 3;

    /** Lost in a row: that was a cut, and says nothing of what is lost after it. */
    private static final int CUT = WINDOW / 2;

    /** Two answers may pass each other, and one probe may be lost anywhere. */
    private static final int CHANCE = 2;

    /** Answers that lie closer were held up together, and are one witness. */
    private static final long APART_MILLIS = 20;

    private static final long NEVER = Long.MIN_VALUE;

    private final Map<IpAddress, Course> courses = new HashMap<>();

    private static final class Course {
        /** By the other's address, how often it answered since this did. */
        private final Map<IpAddress, Integer> missed = new HashMap<>();

        /** A bit for each probe, the last one lowest: set where it was lost. */
        private long losses;

        private long soundSince = NEVER;
        private long answeredAt = NEVER / 2;

        void note(boolean lost) {
            losses = (losses << 1 | (lost ? 1 : 0)) & ((1L << WINDOW) - 1);
        }

        int lost() {
            return Long.bitCount(losses);
        }

        /** What a witness loses itself is the uplink's doing, and may hit others harder. */
        boolean losesMore(int least, Course witness) {
            return witness.soundSince != NEVER && lost() >= least + 3 * witness.lost();
        }

        int behind() {
            return Math.max(0, missed.values().stream().reduce(0, Math::max) - CHANCE);
        }
    }

    /** Those whose tunnels stand; of each that is new, nothing is known. */
    public void watch(Set<IpAddress> connectors) {
        if (!courses.keySet().equals(connectors)) {
            courses.keySet().retainAll(connectors);
            connectors.forEach(address -> courses.computeIfAbsent(address, _ -> new Course()));
            courses.values().forEach(course -> course.missed.keySet().retainAll(connectors));
        }
    }

    /** Notes an answer; true when another connector is at fault by now. */
    public boolean answered(IpAddress address, long now) {
        var own = courses.get(address);
        if (own == null) {
            return false;
        }
        own.missed.clear();
        if (own.soundSince == NEVER || Long.numberOfTrailingZeros(~own.losses) >= CUT) {
            courses.values().forEach(course -> course.losses = 0); // Only like times compare.
        }
        own.note(false);
        if (own.soundSince == NEVER) {
            own.soundSince = now;
        }
        if (now - own.answeredAt >= APART_MILLIS) {
            others(own).forEach(other -> other.missed.merge(address, 1, Integer::sum));
        }
        own.answeredAt = now;
        return courses.keySet().stream().anyMatch(each -> fault(each) != null);
    }

    /** Notes that no answer came in time. Before its first, a connector may only have begun. */
    public void missed(IpAddress address, long now) {
        var own = courses.get(address);
        if (own != null && own.soundSince != NEVER) {
            own.note(true);
            if (others(own).anyMatch(other -> own.losesMore(CHANCE + 1, other))) {
                own.soundSince = now;
            }
        }
    }

    private Stream<Course> others(Course own) {
        return courses.values().stream().filter(other -> !other.equals(own));
    }

    /** What speaks against a connector; null for nothing. */
    public @Nullable String fault(IpAddress address) {
        var own = courses.get(address);
        if (own == null) {
            return null;
        }
        for (var witness : own.missed.entrySet()) {
            int lost = Objects.requireNonNull(courses.get(witness.getKey())).lost();
            if (witness.getValue() >= MISSES + 2 * lost) {
                return "silent, while another connector answers";
            }
        }
        boolean outdone =
                Long.numberOfTrailingZeros(own.losses) < MISSES
                        && others(own)
                                .anyMatch(other ->
                                        other.behind() == 0 && own.losesMore(LOSSY, other));
        return outdone ? "it loses probes, while another connector loses hardly any" : null;
    }

    /** Whether it has answered at all. */
    public boolean isHeard(IpAddress address) {
        var own = courses.get(address);
        return own != null && own.soundSince != NEVER;
    }

    /** Whether it has answered as well as the others for so long. */
    public boolean isSound(IpAddress address, long millis, long now) {
        var own = courses.get(address);
        return own != null
                && own.soundSince != NEVER
                && own.behind() == 0
                && now - own.soundSince >= millis;
    }
}
