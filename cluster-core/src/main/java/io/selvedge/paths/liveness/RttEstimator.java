// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PeerLatencies;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Classifies addresses into the latency classes of {@link PeerLatencies}, based on probe round-trip times. The class of an address changes only after {@value #REQUIRED_SAMPLES} consecutive samples differ from it by a margin, and it decreases only after a hold-down period. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
public final class RttEstimator {
    static final int PROOF = 5;
    static final long HOLD_MILLIS = 30_000;

    private static final double MARGIN = 1.25;

    private final Map<IpAddress, Known> known = new HashMap<>();

    /**
     * The latency estimate for one address.
     * @param streak the number of consecutive samples outside the current class: positive if slower, negative if faster
     * @param candidate the class that all samples of the streak support
     */
    private record Known(int distance, long holdUntil, int others, int then) {}

    /**
     * Records a round-trip time in milliseconds. Returns true if this sample is the first to contradict the current class, in which case the caller should send more probes immediately.
     */
    public boolean answered(IpAddress address, double millis, long now) {
        var was = known.getOrDefault(address, new Known(0, now, 0, 0));
        int atLeast = distance(millis / MARGIN);
        int atMost = distance(millis * MARGIN);
        var is = new Known(was.distance(), was.holdUntil(), 0, 0);
        if (atLeast > was.distance()) {
            is =
                    new Known(
                            was.distance(),
                            was.holdUntil(),
                            Math.max(was.others(), 0) + 1,
                            was.others() > 0
                                    ? Math.min(was.then(), distance(millis))
                                    : distance(millis));
        } else if (atMost < was.distance() && now >= was.holdUntil()) {
            is =
                    new Known(
                            was.distance(),
                            was.holdUntil(),
                            Math.min(was.others(), 0) - 1,
                            was.others() < 0
                                    ? Math.max(was.then(), distance(millis))
                                    : distance(millis));
        }
        known.put(
                address,
                Math.abs(is.others()) < PROOF ? is : new Known(is.then(), now + HOLD_MILLIS, 0, 0));
        return Math.abs(is.others()) == 1;
    }

/**
     * Returns the latency class of an address, or 0 if there are no samples for the address.
     */
    public int of(IpAddress address) {
        var is = known.get(address);
        return is == null ? 0 : is.distance();
    }

    /**
     * Discards the estimates for all addresses except the given ones.
     */
    public void retain(Set<IpAddress> addresses) {
        known.keySet().retainAll(addresses);
    }

    private static int distance(double millis) {
        int distance = 0;
        while (distance < PeerLatencies.DISTANCE_MAX
                && millis > PeerLatencies.NEAR_MILLIS << distance) {
            distance++;
        }
        return distance;
    }
}
