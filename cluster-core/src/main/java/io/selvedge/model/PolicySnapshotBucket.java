// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Map;
import java.util.SortedMap;

/**
 * One part of a hash bucket of a policy snapshot. The concatenated data of a bucket's parts is an
 * encoded {@link Content}, so a single policy may be larger than a record.
 *
 * <p>The records are stored in the service shards. Every node replicates those scopes, and older
 * versions store and forward the records without decoding them.
 */
public record PolicySnapshotBucket(int bucket, int part, Bytes data) implements Payload {
  /** The number of buckets. It is part of the wire format, like {@link #bucketOf}. */
  public static final int COUNT = 256;

  /**
   * The objects in one bucket.
   *
   * @param policies the policies, by {@link NetworkPolicy#id}
   * @param namespaces the labels of each namespace, by its name
   * @param pods the pods on cloud nodes, by {@link PodIdentity#id}
   */
  public record Content(
      Map<String, NetworkPolicy> policies,
      Map<String, SortedMap<String, String>> namespaces,
      Map<String, PodIdentity> pods) {
    public static final Content EMPTY = new Content(Map.of(), Map.of(), Map.of());

    public Content {
      policies = Map.copyOf(policies);
      namespaces = Map.copyOf(namespaces);
      pods = Map.copyOf(pods);
    }
  }

  /** Returns the number of the bucket that contains the object with this ID or name. */
  public static int bucketOf(String key) {
    return (key.hashCode() * 0x9e3779b9) >>> 24;
  }

  public static ReplicationScope scope(int bucket) {
    return ReplicationScope.OfService.SHARDS.get(bucket % ReplicationScope.OfService.SHARDS.size());
  }

  public ReplicationScope scope() {
    return scope(bucket);
  }

  /** Returns {@code bucket.part}, which identifies this record within a snapshot. */
  public String name() {
    return bucket + "." + part;
  }

  public RecordSubjectId subject(String cluster) {
    return new RecordSubjectId(cluster, "policy:" + name());
  }

  /** Returns the payload that replaces this part when no snapshot needs it any longer. */
  public PolicySnapshotBucket emptied() {
    return new PolicySnapshotBucket(bucket, part, Bytes.EMPTY);
  }

  @Override
  public RecordType type() {
    return RecordType.POLICY_BUCKET;
  }

  @Override
  public String toString() {
    return "PolicySnapshotBucket[%s, %d bytes, hash %08x]"
        .formatted(name(), data.size(), data.hashCode());
  }
}
