// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Arrays;
import java.util.stream.Stream;

/**
 * The record that defines the policy snapshot of the cluster or of one namespace. A node uses the
 * snapshot only when its {@link PolicySnapshotBucket}s from the same writer have the stated digest,
 * so a change to several buckets is atomic.
 *
 * @param namespace empty for the cluster's snapshot
 * @param enabled whether nodes enforce the policies
 * @param listsAllPods see {@link PolicyIntent#listsAllPods}
 * @param publishedAt the time of publication, in epoch seconds
 * @param digest the result of {@link #digestOf} for the buckets
 */
public record PolicySnapshotIndex(
    String namespace, boolean enabled, boolean listsAllPods, long publishedAt, Bytes digest)
    implements Payload {
  public static final int DIGEST_SIZE = 16;

  /**
   * Combines the {@link PolicySnapshotBucket#digest}s of a snapshot in any order. A sum suffices,
   * because the writer of the index has also signed the buckets.
   */
  public static Bytes digestOf(Stream<Bytes> buckets) {
    var sum = new long[2];
    buckets.forEach(each -> Arrays.setAll(sum, i -> sum[i] + each.longAt(i * Long.BYTES)));
    return Bytes.ofLongs(sum);
  }

  public ReplicationScope scope() {
    return PolicySnapshotBucket.scope(namespace, 0);
  }

  public RecordSubjectId subject(String cluster) {
    return new RecordSubjectId(cluster, "policy:" + namespace + "/index");
  }

  /** Returns this index with another time of publication, in epoch seconds. */
  public PolicySnapshotIndex at(long time) {
    return new PolicySnapshotIndex(namespace, enabled, listsAllPods, time, digest);
  }

  /** Returns the payload that replaces this index when its namespace has no policies any longer. */
  public PolicySnapshotIndex emptied() {
    return new PolicySnapshotIndex(namespace, false, false, publishedAt, digestOf(Stream.empty()));
  }

  @Override
  public RecordType type() {
    return RecordType.POLICY_INDEX;
  }
}
