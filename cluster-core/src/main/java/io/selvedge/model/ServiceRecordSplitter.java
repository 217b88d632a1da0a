// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.ServiceSpec.Port;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Splits a service that has too many pods or ports for one record into parts. The first part has
 * the service's name and all its settings. Further pods are in parts named {@code name#1} and so
 * on, and further ports in parts named {@code name#ports}. A part that is still too large is
 * halved, and its halves get the suffixes {@code .0} and {@code .1}.
 *
 * <p>The endpoints on each edge are always in parts of their own, named {@code name#@HASH}. These
 * are in the edge's scope, so they reach only its peers.
 *
 * <p>Adding or removing a pod or port rarely moves more than one other to another part, so a node
 * that has only some of the updated parts still has a nearly complete service.
 */
public final class ServiceRecordSplitter {
  /** The maximum number of pods in the first part. */
  private static final int FIRST_PART_PODS = 40;

  /** The maximum estimated size of a part in bytes. The estimates are upper bounds. */
  private static final int MAX_PART_BYTES = 12_000;

  private static final int POD_PARTS = 63;
  private static final String SUBJECT_PREFIX = "service:";

  private ServiceRecordSplitter() {}

  /** Returns the name of the service that a part belongs to. */
  public static String serviceOf(String part) {
    int number = part.indexOf('#');
    return number < 0 ? part : part.substring(0, number);
  }

  /** Returns the prefix of the names of a service's parts, except for the first part. */
  public static String partPrefix(String service) {
    return service + "#";
  }

  /** Returns the record subject for a service part. */
  public static RecordSubjectId subject(String cluster, String part) {
    return new RecordSubjectId(cluster, SUBJECT_PREFIX + part);
  }

  /**
   * Returns the name of the service part for a record subject, or null if the subject is not a
   * service part.
   */
  public static @Nullable String of(RecordSubjectId subject) {
    return subject.uid().startsWith(SUBJECT_PREFIX)
        ? subject.uid().substring(SUBJECT_PREFIX.length())
        : null;
  }

  public static boolean isEdgePart(String part) {
    return part.contains("#@");
  }

  /** Returns the scope of a part, or null if it is an edge's part that names no single node. */
  public static @Nullable ReplicationScope scope(String part, ServiceSpec spec) {
    if (!isEdgePart(part)) {
      return ReplicationScope.OfService.of(part);
    }
    var nodes = spec.pods().stream().map(ServiceSpec.Pod::node).distinct().toList();
    var node = nodes.size() == 1 ? nodes.getFirst() : null;
    return node == null ? null : new ReplicationScope.OfNode(node);
  }

  /** Returns the parts of a service by name. A small service in the cloud is its own only part. */
  public static Map<String, ServiceIntent> split(
      String id, ServiceIntent whole, Predicate<String> isEdge) {
    var spec = whole.spec();
    int remaining = MAX_PART_BYTES - settingsSize(spec);
    var firstPorts = new TreeSet<Port>();
    var otherPorts = new ArrayList<Port>();
    for (var port : spec.ports()) {
      if (otherPorts.isEmpty() && size(port) <= remaining) {
        remaining -= size(port);
        firstPorts.add(port);
      } else {
        otherPorts.add(port);
      }
    }
    var firstPods = new ArrayList<PodWithHash>();
    var otherPods = new TreeMap<String, List<PodWithHash>>();
    for (var node : whole.podsByNode().entrySet()) {
      boolean edge = isEdge.test(node.getKey());
      for (var pod : node.getValue()) {
        var placed = new PodWithHash(node.getKey(), pod);
        remaining -= edge ? 0 : placed.size();
        if (!edge && firstPods.size() < FIRST_PART_PODS && remaining >= 0) {
          firstPods.add(placed);
        } else {
          var suffix =
              edge
                  ? "@" + Digests.shortHex(node.getKey())
                  : Integer.toString(1 + Math.floorMod(placed.hash(), POD_PARTS));
          otherPods.computeIfAbsent(suffix, _ -> new ArrayList<>()).add(placed);
        }
      }
    }
    if (otherPorts.isEmpty() && otherPods.isEmpty()) {
      return Map.of(id, whole);
    }
    var parts = new TreeMap<String, ServiceIntent>();
    parts.put(id, part(spec, firstPorts, firstPods));
    var bare =
        ServiceSpec.tombstone(spec.namespace(), spec.name())
            .withFrontend(spec.clusterIps(), new TreeSet<>());
    int capacity = MAX_PART_BYTES - settingsSize(bare);
    new HashSplitter<Port>(
            capacity,
            ServiceRecordSplitter::size,
            Port::port,
            (name, ports) -> parts.put(name, part(bare, ports, List.of())))
        .place(id + "#ports", otherPorts, 0);
    var pods =
        new HashSplitter<PodWithHash>(
            capacity,
            PodWithHash::size,
            PodWithHash::hash,
            (name, some) -> parts.put(name, part(bare, List.of(), some)));
    otherPods.forEach((suffix, some) -> pods.place(id + "#" + suffix, some, 0));
    return parts;
  }

  private static ServiceIntent part(
      ServiceSpec spec, Collection<Port> ports, List<PodWithHash> pods) {
    var byNode = new TreeMap<String, SortedSet<ServiceSpec.Pod>>();
    pods.forEach(each -> byNode.computeIfAbsent(each.node(), _ -> new TreeSet<>()).add(each.pod()));
    return new ServiceIntent(spec.withFrontend(spec.clusterIps(), new TreeSet<>(ports)), byNode);
  }

  /** Halves a list by the bits of each item's hash until every half fits into a part. */
  private record HashSplitter<T>(
      int capacity,
      ToIntFunction<T> size,
      ToIntFunction<T> hash,
      BiConsumer<String, List<T>> parts) {
    void place(String name, List<T> items, int bit) {
      if (items.size() > 1
          && bit < Integer.SIZE
          && items.stream().mapToInt(size).sum() > capacity) {
        items.stream()
            .collect(Collectors.groupingBy(each -> (hash.applyAsInt(each) >>> bit) & 1))
            .forEach((half, some) -> place(name + "." + half, some, bit + 1));
      } else if (!items.isEmpty()) {
        parts.accept(name, items);
      }
    }
  }

  private record PodWithHash(String node, ServiceSpec.Pod pod) {
    int hash() {
      return Objects.hash(node, pod.name(), String.valueOf(pod.address()));
    }

    /** Estimates the encoded size in bytes, including the address and the node's id. */
    int size() {
      var attributes = pod.attributes();
      return 130
          + pod.name().length()
          + attributes.zone().length()
          + attributes.hostname().length()
          + textSize(attributes.forNodes(), 3)
          + textSize(attributes.forZones(), 3)
          + textSize(attributes.targets().keySet(), 8);
    }
  }

  private static int size(Port port) {
    return 22 + port.name().length();
  }

  private static int size(ServiceExportSettings export) {
    return 200
        + ServiceExportSettings.size(export.labels())
        + ServiceExportSettings.size(export.annotations())
        + ServiceExportSettings.size(export.appProtocols());
  }

  /** Estimates the encoded size in bytes of a service without its ports and pods. */
  private static int settingsSize(ServiceSpec spec) {
    var options = spec.options();
    var exposure = spec.exposure();
    int addresses =
        exposure.externalIps().size()
            + exposure.loadBalancerIps().size()
            + exposure.proxyIps().size();
    var export = options.export();
    return 128
        + (export == null ? 0 : size(export))
        + spec.id().length()
        + options.externalName().length()
        + textSize(options.selector().keySet(), 3)
        + textSize(options.selector().values(), 3)
        + 19 * addresses
        + 24 * exposure.sourceRanges().size()
        + textSize(exposure.skipped(), 3)
        + textSize(exposure.notes(), 4);
  }

  private static int textSize(Collection<String> texts, int overhead) {
    int size = 0;
    for (var text : texts) {
      size += text.length() + overhead;
    }
    return size;
  }
}
