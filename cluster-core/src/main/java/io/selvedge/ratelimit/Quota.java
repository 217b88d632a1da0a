// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * What a node takes in of one writer.
 *
 * @param recordsMax the slots held at once
 * @param bytesMax their sizes, summed
 * @param perSecond the records taken in a second, over time; one that replaces another counts twice
 * @param burst the records taken in at once
 */
public record Quota(int recordsMax, long bytesMax, int perSecond, int burst) {
    /** A writer of whom nothing is known: room for a grant's worth of records, no more. */
    public static final Quota STRANGER = new Quota(16, 64 << 10, 4, 200);

    /**
     * Each of its records has all who keep it plan anew; of those that come too fast, a later
     * comparison brings the last.
     */
    public static final Quota NODE = new Quota(128, 1 << 20, 4, 32);

    public static final Quota AUTHORITY = new Quota(1_000_000, 512 << 20, 10_000, 1_000_000);

    public Quota {
        if (recordsMax <= 0 || bytesMax <= 0 || perSecond <= 0 || burst <= 0) {
            throw new IllegalArgumentException("a quota is above zero");
        }
    }

    /**
     * A hub, which observes each of so many nodes: several times at once, and then twice a minute.
     */
    public static Quota ofHub(int nodes) {
        return new Quota(100_000, 64 << 20, 16 + nodes / 16, 64 + 8 * nodes);
    }

    /**
     * What a hub takes of a connector, which tells its edges itself: each node four times at once,
     * and then every few minutes.
     */
    public static Quota betweenHubs(int nodes) {
        var hub = ofHub(nodes);
        return new Quota(
                hub.recordsMax,
                hub.bytesMax,
                NODE.perSecond + nodes / 256,
                Math.max(NODE.burst, 8 * nodes));
    }
}
