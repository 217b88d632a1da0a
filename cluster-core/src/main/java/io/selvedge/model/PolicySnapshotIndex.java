// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Arrays;
import java.util.SortedMap;

/**
 * The record that defines a policy snapshot. A node uses the snapshot only when it has every listed
 * {@link PolicySnapshotBucket} from the same writer, so a change to several buckets is atomic.
 *
 * @param enabled whether nodes enforce the policies
 * @param listsAllPods see {@link PolicyIntent#listsAllPods}
 * @param publishedAt the time of publication, in epoch seconds
 * @param buckets the buckets that are not empty, by their number
 */
public record PolicySnapshotIndex(
    boolean enabled, boolean listsAllPods, long publishedAt, SortedMap<Integer, Entry> buckets)
    implements Payload {
  public static final ReplicationScope SCOPE = PolicySnapshotBucket.scope(0);
  public static final int DIGEST_SIZE = 16;

  public PolicySnapshotIndex {
    buckets = ImmutableCopies.sortedMap(buckets);
  }

  /**
   * The expected content of a bucket.
   *
   * @param parts the number of records over which the content is split
   * @param digest the first {@value #DIGEST_SIZE} bytes of the content's SHA-256 hash
   */
  public record Entry(int parts, Bytes digest) {
    public static Entry of(int parts, byte[] content) {
      var hash = Digests.sha256().digest(content);
      return new Entry(parts, Bytes.of(Arrays.copyOf(hash, DIGEST_SIZE)));
    }
  }

  public static RecordSubjectId subject(String cluster) {
    return new RecordSubjectId(cluster, "policy:index");
  }

  /** Returns this index with another time of publication, in epoch seconds. */
  public PolicySnapshotIndex at(long time) {
    return new PolicySnapshotIndex(enabled, listsAllPods, time, buckets);
  }

  @Override
  public RecordType type() {
    return RecordType.POLICY_INDEX;
  }
}
