// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Divides the limit on derived Services among the exporting clusters (max-min fairness). A cluster
 * may exceed an equal share as long as the other clusters need less. Not thread-safe.
 *
 * <p>Derived Services and global services are identified as {@code namespace/name}.
 */
final class DerivedServiceQuota {
  private final Map<String, ClusterUsage> charges = new HashMap<>();

  /** The derived Services that are charged to each cluster, oldest first. */
  private final SortedMap<String, SequencedSet<String>> byCluster = new TreeMap<>();

  private record ClusterUsage(String service, String cluster) {}

  /**
   * Charges a derived Service to the exporter that uses the fewest, and returns whether the derived
   * Service may exist. At the limit, it replaces the newest derived Service of the cluster that
   * uses the most, unless that would not make the shares more equal.
   *
   * @param exporters the clusters to which the derived Service leads; not empty
   * @param onEvicted receives the global service that has lost a derived Service
   */
  boolean claim(
      String derived,
      String service,
      List<String> exporters,
      long limit,
      Consumer<String> onEvicted) {
    var current = charges.get(derived);
    if (current != null && exporters.contains(current.cluster())) {
      return true;
    }
    release(derived);
    var cluster = Collections.min(exporters, Comparator.comparingInt(this::usedBy));
    if (charges.size() >= limit) {
      var largest = byCluster.get(largestUser());
      if (largest == null || largest.size() <= usedBy(cluster) + 1) {
        return false;
      }
      var evicted = largest.getLast();
      var owner = serviceOf(evicted);
      release(evicted);
      if (owner != null) {
        onEvicted.accept(owner);
      }
    }
    charges.put(derived, new ClusterUsage(service, cluster));
    byCluster.computeIfAbsent(cluster, _ -> new LinkedHashSet<>()).add(derived);
    return true;
  }

  /** Removes the charge for a derived Service, and returns whether there was a charge. */
  boolean release(String derived) {
    var charge = charges.remove(derived);
    if (charge != null) {
      byCluster.computeIfPresent(
          charge.cluster(), (_, used) -> used.remove(derived) && used.isEmpty() ? null : used);
    }
    return charge != null;
  }

  /** Returns the global service of a derived Service, or null if that is not charged. */
  @Nullable String serviceOf(String derived) {
    var charge = charges.get(derived);
    return charge == null ? null : charge.service();
  }

  /** Returns the cluster that uses the most derived Services, or an empty string. */
  String largestUser() {
    return byCluster.keySet().stream().max(Comparator.comparingInt(this::usedBy)).orElse("");
  }

  private int usedBy(String cluster) {
    var used = byCluster.get(cluster);
    return used == null ? 0 : used.size();
  }
}
