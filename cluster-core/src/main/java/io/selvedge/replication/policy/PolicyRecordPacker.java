// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.policy;

import io.selvedge.model.Bytes;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotBucket.Content;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.PolicyRecordCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Packs the policy intent into record payloads. The result depends only on the arguments. An
 * instance caches its last result, so that it evaluates only the selectors and pods that changed
 * and encodes only the buckets that changed. Not thread-safe.
 */
public final class PolicyRecordPacker {
  /** The maximum size of the data in one record, which leaves room for the longest header. */
  private static final int PART_BYTES = 15_000;

  /** The ratio of capacity to content from which the pods of a node get no further parts. */
  private static final int MAX_SPARSENESS = 4;

  /** The number of objects up to which a namespace has only one bucket. */
  private static final int SMALL_NAMESPACE = 16;

  private final PolicyRelevantPodFilter allPeers = new PolicyRelevantPodFilter();
  private final PolicyRelevantPodFilter sharedPeers = new PolicyRelevantPodFilter();
  private Map<String, Map<Integer, Bucket>> packed = Map.of();

  /**
   * The payloads of the policy snapshots.
   *
   * @param indexes the indexes by namespace, with 0 as their time of publication
   * @param buckets the parts of the buckets that are not empty, by {@link
   *     PolicySnapshotBucket#name}
   */
  public record PackedSnapshot(
      SortedMap<String, PolicySnapshotIndex> indexes,
      SortedMap<String, PolicySnapshotBucket> buckets) {}

  private record Bucket(Content content, List<PolicySnapshotBucket> parts, Bytes digest) {}

  /** The objects of one bucket while they are collected. */
  private static final class Draft {
    final Map<String, NetworkPolicy> policies = new HashMap<>();
    final Map<String, SortedMap<String, String>> namespaces = new HashMap<>();
    final Map<String, PodIdentity> pods = new HashMap<>();
    final Set<String> withPolicies = new HashSet<>();
  }

  /**
   * Returns a snapshot for each namespace that has policies, with the cloud pods that only these
   * policies select. The cluster's snapshot has all other objects, or none if enforcement is off.
   *
   * @param cloudNodes the names of the nodes that are not edges
   */
  public PackedSnapshot pack(PolicyIntent intent, Set<String> cloudNodes) {
    var source = intent.enabled() ? intent : PolicyIntent.EMPTY;
    var sizes = new HashMap<>(Map.of("", Integer.MAX_VALUE / 2));
    source.policies().values().forEach(each -> sizes.merge(each.namespace(), 1, Integer::sum));
    var shared = sharedPeers.select(source, cloudNodes, /* ownNamespace= */ false);
    var pods = allPeers.select(source, cloudNodes, /* ownNamespace= */ true);
    Function<PodIdentity, String> home =
        pod ->
            shared.containsKey(pod.id()) || !sizes.containsKey(pod.namespace())
                ? ""
                : pod.namespace();
    pods.values().forEach(pod -> sizes.merge(home.apply(pod), 1, Integer::sum));

    var drafts = new HashMap<String, Map<Integer, Draft>>(Map.of("", new HashMap<>()));
    BiFunction<String, String, Draft> draft =
        (namespace, key) ->
            drafts
                .computeIfAbsent(namespace, _ -> new HashMap<>())
                .computeIfAbsent(
                    sizes.getOrDefault(namespace, 0) > SMALL_NAMESPACE
                        ? PolicySnapshotBucket.bucketOf(key)
                        : 0,
                    _ -> new Draft());
    source
        .policies()
        .forEach((id, each) -> draft.apply(each.namespace(), id).policies.put(id, each));
    source.namespaces().forEach((name, each) -> draft.apply("", name).namespaces.put(name, each));
    pods.forEach((id, pod) -> draft.apply(home.apply(pod), id).pods.put(id, pod));
    sizes.keySet().stream()
        .filter(name -> !name.isEmpty())
        .forEach(name -> draft.apply("", name).withPolicies.add(name));

    var result = new PackedSnapshot(new TreeMap<>(), new TreeMap<>());
    var next = new HashMap<String, Map<Integer, Bucket>>();
    drafts.forEach((namespace, all) -> {
      var buckets = next.computeIfAbsent(namespace, _ -> new HashMap<>());
      all.forEach((number, each) -> buckets.put(number, encode(namespace, number, each)));
      buckets.values().stream()
          .flatMap(each -> each.parts().stream())
          .forEach(part -> result.buckets().put(part.name(), part));
      var digest = PolicySnapshotIndex.digestOf(buckets.values().stream().map(Bucket::digest));
      result
          .indexes()
          .put(
              namespace,
              new PolicySnapshotIndex(
                  namespace, intent.enabled(), intent.listsAllPods(), 0, digest));
    });
    packed = next;
    return result;
  }

  private Bucket encode(String namespace, int number, Draft draft) {
    var content = new Content(draft.policies, draft.namespaces, draft.pods, draft.withPolicies);
    var known = packed.getOrDefault(namespace, Map.of()).get(number);
    if (known != null && known.content().equals(content)) {
      return known;
    }
    byte[] data = PolicyRecordCodec.encode(content);
    var parts = new ArrayList<PolicySnapshotBucket>();
    for (int at = 0; at < data.length; at += PART_BYTES) {
      var slice = Bytes.of(Arrays.copyOfRange(data, at, Math.min(data.length, at + PART_BYTES)));
      parts.add(new PolicySnapshotBucket(namespace, number, parts.size(), slice));
    }
    var digest = PolicySnapshotIndex.digestOf(parts.stream().map(PolicySnapshotBucket::digest));
    return new Bucket(content, parts, digest);
  }

  /**
   * Returns the policies in the records of one authority, by ID. Returns null if a snapshot is
   * incomplete or malformed, or if enforcement is disabled.
   */
  public static @Nullable Map<String, NetworkPolicy> unpackPolicies(List<SignedRecord> records) {
    var reader = new PolicySnapshotReader(_ -> {});
    var writers = records.stream().map(SignedRecord::writer).distinct().toList();
    reader.read(new IndexedRecordSet(records), writers);
    var snapshot = reader.snapshot();
    return snapshot != null && snapshot.enabled() && snapshot.missing().isEmpty()
        ? snapshot.policies()
        : null;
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
