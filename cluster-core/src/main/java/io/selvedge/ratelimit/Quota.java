// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * What a node takes in of one writer.
 *
 * @param recordsMax the slots held at once
 * @param bytesMax their sizes, summed
 * @param rate the records that are accepted; a record that replaces another record costs two tokens
 */
public record Quota(int recordsMax, long bytesMax, Rate rate) {
    /** A writer of whom nothing is known: room for a grant's worth of records, no more. */
    public static final Quota STRANGER = new Quota(16, 64 << 10, new Rate(4, 1, 200));

    /**
     * Each of its records has all who keep it plan anew; of those that come too fast, a later
     * comparison brings the last.
     */
    public static final Quota NODE = new Quota(128, 1 << 20, new Rate(4, 1, 32));

    public static final Quota AUTHORITY =
            new Quota(1_000_000, 512 << 20, new Rate(10_000, 1, 1_000_000));

    public Quota {
        if (recordsMax <= 0 || bytesMax <= 0 || rate.tokens() <= 0 || rate.burst() <= 0) {
            throw new IllegalArgumentException("a quota is above zero");
        }
    }

    /**
     * A hub, which observes each of so many nodes: several times at once, and then twice a minute.
     */
    public static Quota ofHub(int nodes) {
        return new Quota(100_000, 64 << 20, new Rate(16 + nodes / 16, 1, 64 + 8 * nodes));
    }

    /**
     * What a hub takes of a connector, which tells its edges itself: each node four times at once,
     * and then every few minutes.
     */
    public static Quota betweenHubs(int nodes) {
        var hub = ofHub(nodes);
        int burst = Math.max(NODE.rate.burst(), 8 * nodes);
        var rate = new Rate(NODE.rate.tokens() + nodes / 256, 1, burst);
        return new Quota(hub.recordsMax, hub.bytesMax, rate);
    }
}
