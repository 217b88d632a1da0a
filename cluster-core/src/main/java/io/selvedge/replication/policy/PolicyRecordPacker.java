// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Packs the policy intent into record payloads. The result depends only on the arguments. An
 * instance caches its last result, so that it evaluates only the selectors and pods that changed
 * and encodes only their buckets. Not thread-safe.
 */
public final class PolicyRecordPacker {
  /** The maximum size of the data in one record, which leaves room for the longest header. */
  private static final int PART_BYTES = 15_000;

  /** The ratio of capacity to content from which the pods of a node get no further parts. */
  private static final int MAX_SPARSENESS = 4;

  private PersistentSortedMap<String, NetworkPolicy> policies = PersistentSortedMap.empty();
  private PersistentSortedMap<String, SortedMap<String, String>> namespaces =
      PersistentSortedMap.empty();
  private PersistentSortedMap<String, PodIdentity> pods = PersistentSortedMap.empty();
  private final SortedMap<Integer, PolicySnapshotIndex.Entry> entries = new TreeMap<>();
  private final SortedMap<String, PolicySnapshotBucket> buckets = new TreeMap<>();
  private final PolicyRelevantPodFilter peers = new PolicyRelevantPodFilter();

  /**
   * The payloads of a policy snapshot.
   *
   * @param index the index, with 0 as its time of publication
   * @param buckets the parts of the buckets that are not empty, by {@link
   *     PolicySnapshotBucket#name}
   */
  public record PackedSnapshot(
      PolicySnapshotIndex index, SortedMap<String, PolicySnapshotBucket> buckets) {}

  /**
   * Returns the snapshot for an intent. It has no buckets if enforcement is disabled.
   *
   * @param cloudNodes the names of the nodes that are not edges
   */
  public PackedSnapshot pack(PolicyIntent intent, Set<String> cloudNodes) {
    var source = intent.enabled() ? intent : PolicyIntent.EMPTY;
    var dirty = new TreeSet<Integer>();
    policies = update(policies, source.policies(), dirty);
    namespaces = update(namespaces, source.namespaces(), dirty);
    pods = update(pods, peers.select(source, cloudNodes), dirty);
    var policyBuckets = inBuckets(policies, dirty);
    var namespaceBuckets = inBuckets(namespaces, dirty);
    var podBuckets = inBuckets(pods, dirty);
    for (int number : dirty) {
      encode(
          number,
          new PolicySnapshotBucket.Content(
              policyBuckets.getOrDefault(number, Map.of()),
              namespaceBuckets.getOrDefault(number, Map.of()),
              podBuckets.getOrDefault(number, Map.of())));
    }
    return new PackedSnapshot(
        new PolicySnapshotIndex(intent.enabled(), intent.listsAllPods(), 0, entries),
        ImmutableCopies.sortedMap(buckets));
  }

  /**
   * Returns the policies in the payloads of a snapshot, by ID. Returns null if the snapshot is
   * incomplete, malformed or disabled.
   */
  public static @Nullable Map<String, NetworkPolicy> unpackPolicies(List<Payload> payloads) {
    PolicySnapshotIndex index = null;
    var parts = new HashMap<String, Bytes>();
    for (var payload : payloads) {
      if (payload instanceof PolicySnapshotIndex found) {
        index = found;
      } else if (payload instanceof PolicySnapshotBucket bucket) {
        parts.put(bucket.name(), bucket.data());
      }
    }
    if (index == null || !index.enabled()) {
      return null;
    }
    var policies = new HashMap<String, NetworkPolicy>();
    for (var bucket : index.buckets().entrySet()) {
      var entry = bucket.getValue();
      var pieces = new ArrayList<Bytes>();
      for (int part = 0; part < entry.parts(); part++) {
        var name = new PolicySnapshotBucket(bucket.getKey(), part, Bytes.EMPTY).name();
        pieces.add(parts.getOrDefault(name, Bytes.EMPTY));
      }
      var data = Bytes.concat(pieces).toArray();
      if (!PolicySnapshotIndex.Entry.of(entry.parts(), data).equals(entry)) {
        return null;
      }
      try {
        policies.putAll(PolicyRecordCodec.decode(data).policies());
      } catch (MalformedRecordException _) {
        return null;
      }
    }
    return policies;
  }

  private static <V> PersistentSortedMap<String, V> update(
      PersistentSortedMap<String, V> before, Map<String, V> desired, Set<Integer> dirty) {
    var after = PersistentSortedMap.copyOf(desired);
    after.changedKeys(before).forEach(key -> dirty.add(PolicySnapshotBucket.bucketOf(key)));
    return after;
  }

  /** Returns the entries of the given buckets, by the number of their bucket. */
  private static <V> Map<Integer, Map<String, V>> inBuckets(
      Map<String, V> all, Set<Integer> numbers) {
    var buckets = new HashMap<Integer, Map<String, V>>();
    all.forEach((key, value) -> {
      int number = PolicySnapshotBucket.bucketOf(key);
      if (numbers.contains(number)) {
        buckets.computeIfAbsent(number, _ -> new HashMap<>()).put(key, value);
      }
    });
    return buckets;
  }

  private void encode(int number, PolicySnapshotBucket.Content content) {
    entries.remove(number);
    buckets.subMap(number + ".", number + "/").clear();
    byte[] data = PolicyRecordCodec.encode(content);
    int parts = Math.ceilDiv(data.length, PART_BYTES);
    for (int part = 0; part < parts; part++) {
      int end = Math.min(data.length, (part + 1) * PART_BYTES);
      var slice = Bytes.of(Arrays.copyOfRange(data, part * PART_BYTES, end));
      var bucket = new PolicySnapshotBucket(number, part, slice);
      buckets.put(bucket.name(), bucket);
    }
    if (parts > 0) {
      entries.put(number, PolicySnapshotIndex.Entry.of(parts, data));
    }
  }

  /**
   * Splits the pods of one node by their hash into the fewest parts that fit into records. The
   * number of parts is a power of two, and at least 1. If many pods have the same hash, the largest
   * move to the following parts, so that chosen pod names cannot displace other pods.
   *
   * @param problems receives a message for each pod that does not fit. Nodes treat such a pod as a
   *     pod with unknown labels.
   */
  public static List<NodePods> nodePods(Map<String, PodIdentity> pods, Consumer<String> problems) {
    var sizes = new TreeMap<String, Integer>();
    pods.forEach((id, pod) -> sizes.put(id, PolicyRecordCodec.size(pod)));
    int count = 1;
    long total = sizes.values().stream().mapToLong(size -> size).sum();
    while (count < NodePods.MAX_PARTS
        && (long) count * PART_BYTES < MAX_SPARSENESS * total
        && !fits(sizes, count)) {
      count *= 2;
    }
    var parts = new ArrayList<SortedMap<String, PodIdentity>>();
    for (int part = 0; part < count; part++) {
      parts.add(new TreeMap<>());
    }
    int[] used = new int[count];
    for (var pod : sizes.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList()) {
      int part = PolicySnapshotBucket.bucketOf(pod.getKey()) % count;
      for (int tries = 1; tries < count && used[part] + pod.getValue() > PART_BYTES; tries++) {
        part = (part + 1) % count;
      }
      if (used[part] + pod.getValue() <= PART_BYTES) {
        used[part] += pod.getValue();
        parts.get(part).put(pod.getKey(), Objects.requireNonNull(pods.get(pod.getKey())));
      } else {
        problems.accept(
            ("failed to publish pod %s: its labels and named ports need %d bytes, which"
                    + " do not fit into the records of its node; remove some of"
                    + " its labels, or some pods of the node")
                .formatted(pod.getKey(), pod.getValue()));
      }
    }
    return IntStream.range(0, count)
        .mapToObj(part -> new NodePods(parts.get(part), part, parts.size()))
        .toList();
  }

  private static boolean fits(Map<String, Integer> sizes, int count) {
    int[] used = new int[count];
    sizes.forEach((id, size) ->
        used[PolicySnapshotBucket.bucketOf(id) % count] += size > PART_BYTES ? 0 : size);
    return Arrays.stream(used).allMatch(bytes -> bytes <= PART_BYTES);
  }
}
