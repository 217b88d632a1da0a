// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How far a node has found its peers to be, by the node itself; coarse, so that it seldom changes.
 *
 * @param distances by peer, how often {@value #NEAR_MILLIS} ms must be doubled to hold a round
 *     trip; peers of 0 are left out
 */
public record PeerLatencies(SortedMap<Subject, Integer> distances) implements Payload {
    public static final PeerLatencies NONE = new PeerLatencies(new TreeMap<>());

    /** Round trips up to this are all alike. */
    public static final int NEAR_MILLIS = 16;

    public static final int DISTANCE_MAX = 6;

    public PeerLatencies {
        distances = Collections.unmodifiableSortedMap(new TreeMap<>(distances));
    }

    @Override
    public RecordType type() {
        return RecordType.LINKS;
    }
}
