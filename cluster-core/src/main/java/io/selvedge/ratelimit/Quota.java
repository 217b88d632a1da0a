// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * The limits on the records that a node accepts from one writer.
 *
 * @param recordsMax the maximum number of records that are stored at the same time
 * @param bytesMax the maximum total size of those records, in bytes
 * @param rate the rate at which records are accepted; a record that replaces another record costs
 *     two tokens
 */
public record Quota(int recordsMax, long bytesMax, Rate rate) {
    /**
     * The quota for a signing key whose grant has not arrived yet. It is just large enough for the records that arrive together with a grant.
     */
    public static final Quota UNKNOWN_WRITER = new Quota(16, 64 << 10, new Rate(4, 1, 200));

    /**
     * The record quota for an edge or cloud agent. The rate is low because each record makes all subscribers recompute their plans. An update above the rate is rejected, and the periodic comparison with neighbours later fetches the latest version.
     */
    public static final Quota NODE = new Quota(128, 1 << 20, new Rate(4, 1, 32));

    public static final Quota AUTHORITY =
            new Quota(1_000_000, 512 << 20, new Rate(10_000, 1, 1_000_000));

    public Quota {
        if (recordsMax <= 0 || bytesMax <= 0 || rate.tokens() <= 0 || rate.burst() <= 0) {
            throw new IllegalArgumentException("all quota limits must be positive");
        }
    }

    /**
     * Returns the quota for a cloud node that publishes observations about {@code nodes} nodes: a
     * burst of several records per node, and then about two updates per node and minute.
     */
    public static Quota forCloudNode(int nodes) {
        return new Quota(100_000, 64 << 20, new Rate(16 + nodes / 16, 1, 64 + 8 * nodes));
    }

    /**
     * Returns the record quota that a cloud node applies to a connector, in a fabric of {@code nodes} nodes. It allows a burst of four updates per node, and then one every few minutes. The low rate does not delay the edges, because they receive these records directly from the connector.
     */
    public static Quota betweenCloudNodes(int nodes) {
        var base = forCloudNode(nodes);
        int burst = Math.max(NODE.rate.burst(), 8 * nodes);
        var rate = new Rate(NODE.rate.tokens() + nodes / 256, 1, burst);
        return new Quota(base.recordsMax, base.bytesMax, rate);
    }
}
