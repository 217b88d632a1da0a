// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of all services that a node trusts. To save memory, each service is stored
 * encoded and is decoded on access. An update copies only the affected shards, and comparing two
 * snapshots examines only the shards that differ.
 */
public final class TrustedServices {
  public static final TrustedServices NONE =
      new TrustedServices(
          Collections.nCopies(ReplicationScope.OfService.SHARDS.size(), List.of()), 0);

  private static final long ANY_NODE = -1;

  /**
   * The maximum number of node identifiers to search for in an encoded service. With more nodes,
   * searching costs as much as planning the service again, so the service is simply treated as a
   * match.
   */
  private static final int MAX_SEARCHED_NODES = 16;

  /** The service shards. Each is sorted by name, so that the parts of a service are adjacent. */
  private final List<List<Part>> shards;

  /** The sum of the {@linkplain #overBudget costs} of all services. */
  private final long backends;

  private TrustedServices(List<List<Part>> shards, long backends) {
    this.shards = shards;
    this.backends = backends;
  }

  /**
   * A trusted service with the pods and ports from all its parts.
   *
   * @param version increases whenever the version of any part increases
   */
  public record TrustedService(ServiceSpec spec, RecordVersion version) {}

  /**
   * One encoded part of a service, with bit masks for fast searches.
   *
   * @param nodes one hashed bit for each node that runs one of its pods; many nodes share a bit
   * @param addresses a Bloom filter of the addresses that its DNS names resolve to
   * @param ports the number of ports that the part contributes to its service
   * @param pods the number of pods in the part
   */
  private record Part(
      String name,
      Bytes payload,
      long epoch,
      long sequence,
      long nodes,
      long addresses,
      int ports,
      int pods) {
    ServiceSpec spec() {
      try {
        return (ServiceSpec)
            Objects.requireNonNull(RecordCodec.payload(RecordType.SERVICE_SPEC, payload));
      } catch (MalformedRecordException impossible) {
        throw new IllegalStateException("failed to decode a locally encoded service", impossible);
      }
    }

    /**
     * Searches the encoded payload for an address without decoding it. This is needed because a
     * Bloom filter of many addresses matches almost any address.
     */
    boolean mentions(IpAddress address) {
      return containsBytes(address.bytes().toArray());
    }

    boolean mayMention(Collection<RecordSubjectId> candidates) {
      return nodes == ANY_NODE
          || candidates.stream()
              .anyMatch(node -> containsBytes(node.toString().getBytes(StandardCharsets.UTF_8)));
    }

    private boolean containsBytes(byte[] bytes) {
      return new String(payload.toArray(), StandardCharsets.ISO_8859_1)
          .contains(new String(bytes, StandardCharsets.ISO_8859_1));
    }

    boolean isFirst() {
      return name.indexOf('#') < 0;
    }

    boolean continues(Part first) {
      return name.startsWith(first.name) && name.startsWith("#", first.name.length());
    }
  }

  /** Builds an updated snapshot from changes to service parts. Not thread-safe. */
  public final class Builder {
    private final Map<Integer, List<Part>> changed = new HashMap<>();

    private Builder() {}

    /** Adds, replaces or removes a service part that has no record yet. */
    public Builder put(String part, @Nullable ServiceSpec spec) {
      return put(part, spec, new RecordVersion(0, 0));
    }

    /** Adds or replaces a service part. A null spec or a tombstone removes the part. */
    public Builder put(String part, @Nullable ServiceSpec spec, RecordVersion version) {
      var shard =
          changed.computeIfAbsent(
              ReplicationScope.OfService.shard(part),
              number -> new ArrayList<>(shards.get(number)));
      int at = lowerBound(shard, part);
      if (at < shard.size() && shard.get(at).name().equals(part)) {
        shard.remove(at);
      }
      if (spec != null && !spec.equals(ServiceSpec.tombstone(spec.namespace(), spec.name()))) {
        // A pod without a node may be on any node.
        long nodes =
            spec.pods().stream().anyMatch(pod -> pod.node() == null)
                ? ANY_NODE
                : bits(
                    spec.pods().stream()
                        .map(ServiceSpec.Pod::node)
                        .filter(Objects::nonNull)
                        .toList());
        shard.add(
            at,
            new Part(
                part,
                RecordCodec.payload(spec),
                version.epoch(),
                version.sequence(),
                nodes,
                addressBits(spec),
                part.indexOf('#') < 0 || spec.pods().isEmpty() ? spec.ports().size() : 0,
                spec.pods().size()));
      }
      return this;
    }

    public TrustedServices build() {
      var next = new ArrayList<>(shards);
      long total = backends;
      for (var each : changed.entrySet()) {
        var shard = List.copyOf(each.getValue());
        total += cost(shard) - cost(next.set(each.getKey(), shard));
      }
      return new TrustedServices(List.copyOf(next), total);
    }
  }

  public Builder toBuilder() {
    return new Builder();
  }

  /**
   * Returns the service with the given {@code namespace/name}, or null if it does not exist or its
   * first part has not arrived yet.
   */
  public @Nullable TrustedService get(String service) {
    var shard = shards.get(ReplicationScope.OfService.shard(service));
    int at = lowerBound(shard, service);
    if (at == shard.size() || !shard.get(at).name().equals(service) || !shard.get(at).isFirst()) {
      return null;
    }
    var first = shard.get(at);
    var spec = first.spec();
    long sequence = first.sequence();
    var others = new TreeSet<ServiceSpec.Pod>();
    var ports = new TreeSet<ServiceSpec.Port>();
    for (at++; at < shard.size() && shard.get(at).continues(first); at++) {
      var part = shard.get(at).spec();
      others.addAll(part.pods());
      // A part contains either further ports or further pods.
      if (part.pods().isEmpty()) {
        ports.addAll(part.ports());
      }
      sequence += shard.get(at).sequence();
    }
    if (!ports.isEmpty()) {
      ports.addAll(spec.ports());
      spec = spec.withFrontend(spec.clusterIps(), ports);
    }
    return new TrustedService(
        others.isEmpty()
            ? spec
            : spec.withPods(Stream.concat(spec.pods().stream(), others.stream()).toList()),
        new RecordVersion(first.epoch(), sequence & Long.MAX_VALUE));
  }

  /** Returns the {@code namespace/name} of every service, in a deterministic order. */
  public Stream<String> names() {
    return shards.stream().flatMap(List::stream).filter(Part::isFirst).map(Part::name);
  }

  /** Returns the name of every part, {@code namespace/name[#part]}. */
  public Stream<String> partNames() {
    return shards.stream().flatMap(List::stream).map(Part::name);
  }

  /** Returns one part of a service, or null if there is no part with that name. */
  public @Nullable ServiceSpec part(String name) {
    var shard = shards.get(ReplicationScope.OfService.shard(name));
    int at = lowerBound(shard, name);
    return at < shard.size() && shard.get(at).name().equals(name) ? shard.get(at).spec() : null;
  }

  /** Returns the {@link #names} that start with a prefix, without examining the other names. */
  public Stream<String> namesWithPrefix(String prefix) {
    return shards.stream()
        .flatMap(shard ->
            shard.subList(lowerBound(shard, prefix), shard.size()).stream()
                .takeWhile(part -> part.name().startsWith(prefix)))
        .filter(Part::isFirst)
        .map(Part::name);
  }

  /**
   * Returns the services that do not fit into a budget, without decoding any service. Each service
   * costs its ports times its pods over all its parts, with at least one of each. The services are
   * charged in name order, and a service that does not fit is not charged.
   */
  SortedSet<String> overBudget(long budget) {
    var omitted = new TreeSet<String>();
    if (backends > budget) {
      var costs = new TreeMap<String, Long>();
      shards.forEach(shard -> forEachCost(shard, costs::put));
      long remaining = budget;
      for (var cost : costs.entrySet()) {
        if (cost.getValue() <= remaining) {
          remaining -= cost.getValue();
        } else {
          omitted.add(cost.getKey());
        }
      }
    }
    return omitted;
  }

  private static long cost(List<Part> shard) {
    var sum = new LongSummaryStatistics();
    forEachCost(shard, (_, cost) -> sum.accept(cost));
    return sum.getSum();
  }

  private static void forEachCost(List<Part> shard, ObjLongConsumer<String> consumer) {
    for (int at = 0; at < shard.size(); ) {
      var first = shard.get(at++);
      if (first.isFirst()) {
        long ports = first.ports();
        long pods = first.pods();
        for (; at < shard.size() && shard.get(at).continues(first); at++) {
          ports += shard.get(at).ports();
          pods += shard.get(at).pods();
        }
        consumer.accept(first.name(), Math.max(1, ports) * Math.max(1, pods));
      }
    }
  }

  /** Returns a snapshot without any part of the given services. */
  TrustedServices without(Set<String> services) {
    if (services.isEmpty()) {
      return this;
    }
    var builder = toBuilder();
    partNames()
        .filter(part -> services.contains(ServiceRecordSplitter.serviceOf(part)))
        .forEach(part -> builder.put(part, null));
    return builder.build();
  }

  public boolean isEmpty() {
    return shards.stream().allMatch(List::isEmpty);
  }

  /**
   * Returns the services that have a pod on one of the given nodes. May include false positives.
   */
  public Set<String> candidatesOn(Collection<RecordSubjectId> nodes) {
    long bits = bits(nodes);
    var names = new HashSet<String>();
    for (var shard : bits == 0 ? List.<List<Part>>of() : shards) {
      for (var part : shard) {
        if ((part.nodes() & bits) != 0
            && (nodes.size() > MAX_SEARCHED_NODES || part.mayMention(nodes))) {
          names.add(ServiceRecordSplitter.serviceOf(part.name()));
        }
      }
    }
    return names;
  }

  /**
   * Returns the services that have this ClusterIP, or are headless and have a pod with this
   * address. May include false positives.
   */
  public SortedSet<String> candidatesAt(IpAddress address) {
    long bits = addressBits(address);
    var names = new TreeSet<String>();
    for (var shard : shards) {
      for (var part : shard) {
        if ((part.addresses() & bits) == bits && part.mentions(address)) {
          names.add(ServiceRecordSplitter.serviceOf(part.name()));
        }
      }
    }
    return names;
  }

  /** Returns whether the namespace contains at least one service. */
  public boolean hasNamespace(String namespace) {
    var prefix = namespace + "/";
    for (var shard : shards) {
      int at = lowerBound(shard, prefix);
      if (at < shard.size() && shard.get(at).name().startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the services that were added, removed or modified since an earlier snapshot. */
  public Set<String> changedSince(TrustedServices before) {
    return changedPartsSince(before).stream()
        .map(ServiceRecordSplitter::serviceOf)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns the parts that were added, removed or modified since an earlier snapshot. */
  @SuppressWarnings("ReferenceEquality") // identical objects need no comparison
  public SortedSet<String> changedPartsSince(TrustedServices before) {
    var names = new TreeSet<String>();
    for (int number = 0; number < shards.size(); number++) {
      var now = shards.get(number);
      var then = before.shards.get(number);
      for (int i = 0, j = 0; now != then && (i < now.size() || j < then.size()); ) {
        int order;
        if (i == now.size() || j == then.size()) {
          order = i == now.size() ? 1 : -1;
        } else {
          order = now.get(i) == then.get(j) ? 0 : now.get(i).name().compareTo(then.get(j).name());
        }
        if (order != 0 || (now.get(i) != then.get(j) && !now.get(i).equals(then.get(j)))) {
          names.add((order > 0 ? then.get(j) : now.get(i)).name());
        }
        i += order <= 0 ? 1 : 0;
        j += order >= 0 ? 1 : 0;
      }
    }
    return names;
  }

  /** Returns the index of the first part whose name is not less than the given name. */
  private static int lowerBound(List<Part> shard, String name) {
    int at =
        Collections.binarySearch(
            shard, new Part(name, Bytes.EMPTY, 0, 0, 0, 0, 0, 0), Comparator.comparing(Part::name));
    return at < 0 ? -at - 1 : at;
  }

  private static long bits(Collection<RecordSubjectId> nodes) {
    long bits = 0;
    for (var node : nodes) {
      bits |= 1L << (node.uid().hashCode() & (Long.SIZE - 1));
    }
    return bits;
  }

  private static long addressBits(ServiceSpec spec) {
    var addresses =
        spec.clusterIps().isEmpty()
            ? spec.pods().stream().map(ServiceSpec.Pod::address).filter(Objects::nonNull).toList()
            : spec.clusterIps();
    return addresses.stream()
        .mapToLong(TrustedServices::addressBits)
        .reduce(0, (some, more) -> some | more);
  }

  /** Returns the Bloom filter mask of an address, with up to four of 64 bits set. */
  private static long addressBits(IpAddress address) {
    long hash = 0;
    for (byte each : address.bytes().toArray()) {
      hash = (hash + each) * 0x9e3779b97f4a7c15L;
      hash ^= hash >>> 32;
    }
    return 1L << hash | 1L << (hash >>> 6) | 1L << (hash >>> 12) | 1L << (hash >>> 18);
  }
}
