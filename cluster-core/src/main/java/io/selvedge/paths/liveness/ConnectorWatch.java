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
 * Detects failing connectors by comparing their probe results. All connectors are probed at the same rate, so a probe that one connector misses while another replies counts against that connector. Losses that affect all connectors are attributed to the uplink or to a stalled host and do not count. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class ConnectorWatch {
    /**
     * A connector is unresponsive once another connector has replied this many times since its last reply.
     */
    public static final int MISSES = 6;

    /**
     * The number of recent probe results stored per connector.
     */
    private static final int WINDOW = 40;

    /**
     * A connector is lossy if it lost this many probes in the window while another connector lost none.
     */
    private static final int LOSSY = WINDOW / 3;

    /**
     * The number of consecutive lost probes that indicates an outage. The loss history is reset when an outage ends.
     */
    private static final int CUT = WINDOW / 2;

    /**
     * The difference in replies between two connectors that is tolerated, because replies can be reordered and any path can lose a probe.
     */
    private static final int CHANCE = 2;

    /**
     * Replies that arrive closer together than this were delayed together and count as one reply.
     */
    private static final long APART_MILLIS = 20;

    private static final long NEVER = Long.MIN_VALUE;

    private final Map<IpAddress, Course> courses = new HashMap<>();

    private static final class Course {
        /**
         * For each other connector, the number of its replies since this connector last replied.
         */
        private final Map<IpAddress, Integer> missed = new HashMap<>();

        /**
         * The recent probe results as a bit mask. The lowest bit is the latest probe, and a set bit means that the probe was lost.
         */
        private long losses;

        private long soundSince = NEVER;
        private long answeredAt = NEVER / 2;

        void note(boolean lost) {
            losses = (losses << 1 | (lost ? 1 : 0)) & ((1L << WINDOW) - 1);
        }

        int lost() {
            return Long.bitCount(losses);
        }

        /**
         * Returns whether this connector loses clearly more probes than a reference connector. The reference's own losses raise the threshold, because they indicate a lossy uplink, which may affect other connectors more.
         */
        boolean losesMore(int least, Course witness) {
            return witness.soundSince != NEVER && lost() >= least + 3 * witness.lost();
        }

        int behind() {
            return Math.max(0, missed.values().stream().reduce(0, Math::max) - CHANCE);
        }
    }

    /**
     * Sets the connectors to monitor, which are those with an established tunnel. A newly added connector starts with an empty history.
     */
    public void watch(Set<IpAddress> connectors) {
        if (!courses.keySet().equals(connectors)) {
            courses.keySet().retainAll(connectors);
            connectors.forEach(address -> courses.computeIfAbsent(address, _ -> new Course()));
            courses.values().forEach(course -> course.missed.keySet().retainAll(connectors));
        }
    }

    /**
     * Records a probe reply and returns whether any connector is now considered faulty.
     */
    public boolean answered(IpAddress address, long now) {
        var own = courses.get(address);
        if (own == null) {
            return false;
        }
        own.missed.clear();
        if (own.soundSince == NEVER || Long.numberOfTrailingZeros(~own.losses) >= CUT) {
            courses.values().forEach(course -> course.losses = 0); // Compare equal periods only.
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

    /**
     * Records a probe timeout. Timeouts before a connector's first reply are ignored, because its tunnel may still be starting.
     */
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

    /**
     * Returns the reason why the connector is considered faulty, or null if it is not faulty.
     */
    public @Nullable String fault(IpAddress address) {
        var own = courses.get(address);
        if (own == null) {
            return null;
        }
        for (var witness : own.missed.entrySet()) {
            int lost = Objects.requireNonNull(courses.get(witness.getKey())).lost();
            if (witness.getValue() >= MISSES + 2 * lost) {
                return "the connector does not respond to probes, but another connector does";
            }
        }
        boolean outdone =
                Long.numberOfTrailingZeros(own.losses) < MISSES
                        && others(own)
                                .anyMatch(other ->
                                        other.behind() == 0 && own.losesMore(LOSSY, other));
        return outdone ? "the connector loses probes, but another connector loses almost none" : null;
    }

    /**
     * Returns whether the connector has replied to at least one probe.
     */
    public boolean isHeard(IpAddress address) {
        var own = courses.get(address);
        return own != null && own.soundSince != NEVER;
    }

    /**
     * Returns whether the connector has replied as reliably as the other connectors for at least {@code millis}.
     */
    public boolean isSound(IpAddress address, long millis, long now) {
        var own = courses.get(address);
        return own != null
                && own.soundSince != NEVER
                && own.behind() == 0
                && now - own.soundSince >= millis;
    }
}
