// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.liveness;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PeerLatencies;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * How far addresses are by the round trips of probes, as {@link PeerLatencies} counts. One is
 * nearer or farther than it was when {@value #PROOF} probes in a row say so by a margin; nearer
 * only after a while. Owned by one thread; times are milliseconds of a clock that never jumps.
 */
public final class RttEstimator {
    static final int PROOF = 5;
    static final long HOLD_MILLIS = 30_000;

    private static final double MARGIN = 1.25;

    private final Map<IpAddress, Known> known = new HashMap<>();

    /**
     * @param others how many probes in a row said something else: above 0 farther, below nearer
     * @param then the distance that all of these agree on
     */
    private record Known(int distance, long holdUntil, int others, int then) {}

    /** Takes a round trip; true when it begins to be in doubt, and is worth more probes at once. */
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

    public int of(IpAddress address) {
        var is = known.get(address);
        return is == null ? 0 : is.distance();
    }

    /** Forgets all addresses but these. */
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
