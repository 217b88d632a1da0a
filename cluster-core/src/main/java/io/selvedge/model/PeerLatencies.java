// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A record in which a node publishes its round-trip times to its peers. The values are coarse, so
 * that the record rarely changes.
 *
 * @param distances for each peer, the smallest n for which the round-trip time is at most {@value
 *     #BASE_RTT_MILLIS} ms times 2^n; peers with n = 0 are omitted
 */
public record PeerLatencies(SortedMap<RecordSubjectId, Integer> distances) implements Payload {
  public static final PeerLatencies NONE = new PeerLatencies(new TreeMap<>());

  /** Round-trip times up to this many milliseconds are all treated as equal. */
  public static final int BASE_RTT_MILLIS = 16;

  public static final int DISTANCE_MAX = 6;

  public PeerLatencies {
    distances = ImmutableCopies.sortedMap(distances);
  }

  @Override
  public RecordType type() {
    return RecordType.PEER_LATENCIES;
  }
}
