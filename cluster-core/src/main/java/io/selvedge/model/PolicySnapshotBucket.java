// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/**
 * One part of a hash bucket of a policy snapshot. The concatenated data of a bucket's parts is an
 * encoded {@link Content}, so a single policy may be larger than a record.
 *
 * @param namespace empty for the cluster's snapshot, which is stored in the service shards
 */
public record PolicySnapshotBucket(String namespace, int bucket, int part, Bytes data)
    implements Payload {
  /** The number of buckets, which keeps them small even with 10,000 namespaces. */
  public static final int COUNT = 1_024;

  /**
   * The objects in one bucket.
   *
   * @param policies the policies, by {@link NetworkPolicy#id}
   * @param namespaces the labels of each namespace, by its name
   * @param pods the pods on cloud nodes, by {@link PodIdentity#id}
   * @param withPolicies the namespaces that have a snapshot of their own
   */
  public record Content(
      Map<String, NetworkPolicy> policies,
      Map<String, SortedMap<String, String>> namespaces,
      Map<String, PodIdentity> pods,
      Set<String> withPolicies) {
    public Content {
      policies = Map.copyOf(policies);
      namespaces = Map.copyOf(namespaces);
      pods = Map.copyOf(pods);
      withPolicies = Set.copyOf(withPolicies);
    }
  }

  /** Returns the number of the bucket that contains the object with this ID or name. */
  public static int bucketOf(String key) {
    return (key.hashCode() * 0x9e3779b9) >>> 22;
  }

  static ReplicationScope scope(String namespace, int bucket) {
    var shards = ReplicationScope.OfService.SHARDS;
    return namespace.isEmpty()
        ? shards.get(bucket % shards.size())
        : new ReplicationScope.OfNamespace(namespace);
  }

  public ReplicationScope scope() {
    return scope(namespace, bucket);
  }

  /** Returns {@code namespace/bucket.part}, which identifies this record. */
  public String name() {
    return namespace + "/" + bucket + "." + part;
  }

  public RecordSubjectId subject(String cluster) {
    return new RecordSubjectId(cluster, "policy:" + name());
  }

  /** Returns the digest of the name and the data, which is zero for an {@link #emptied} part. */
  public Bytes digest() {
    var hash = Digests.sha256();
    hash.update((name() + "\n").getBytes(StandardCharsets.UTF_8));
    var digest = data.size() == 0 ? new byte[0] : hash.digest(data.toArray());
    return Bytes.of(Arrays.copyOf(digest, PolicySnapshotIndex.DIGEST_SIZE));
  }

  /** Returns the payload that replaces this part when no snapshot needs it any longer. */
  public PolicySnapshotBucket emptied() {
    return new PolicySnapshotBucket(namespace, bucket, part, Bytes.EMPTY);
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
