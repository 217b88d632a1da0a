// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.IpAddress;
import io.selvedge.model.LabelSelector;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Indexes pod addresses by their labels, so that a selector need not be matched against every pod.
 * Not thread-safe.
 */
final class PodLabelIndex {
  /** The addresses are in sorted lists, which need much less memory than sets. */
  private final Map<PodLabel, List<IpAddress>> addresses = new HashMap<>();

  /** Adds an address that is not in the index. */
  void add(IpAddress address, PolicyPodAttributes pod) {
    forEachLabel(
        pod,
        label -> {
          var list = addresses.computeIfAbsent(label, _ -> new ArrayList<>(1));
          list.add(-Collections.binarySearch(list, address) - 1, address);
        });
  }

  /** Removes an address that was added with the same pod. */
  void remove(IpAddress address, PolicyPodAttributes pod) {
    forEachLabel(
        pod,
        label -> {
          var list = Objects.requireNonNull(addresses.get(label));
          list.remove(Collections.binarySearch(list, address));
          if (list.isEmpty()) {
            addresses.remove(label);
          }
        });
  }

  /**
   * Returns the addresses of the pods that have the selector's rarest required label or whose
   * labels are unknown. Returns null if no required label is on fewer than {@code limit} pods.
   */
  @Nullable List<IpAddress> candidates(LabelSelector selector, int limit) {
    List<List<IpAddress>> rarest = null;
    int fewest = limit;
    for (var requirement : selector.requirements()) {
      if (requirement.operator() == LabelSelector.Operator.IN) {
        var lists = new ArrayList<List<IpAddress>>();
        for (var value : requirement.values()) {
          lists.add(withLabel(new PodLabel(requirement.key(), value)));
        }
        int count = lists.stream().mapToInt(List::size).sum();
        if (count < fewest) {
          rarest = lists;
          fewest = count;
        }
      }
    }
    if (rarest == null) {
      return null;
    }
    var candidates = new ArrayList<>(withLabel(PodLabel.ANY));
    rarest.forEach(candidates::addAll);
    return candidates;
  }

  private List<IpAddress> withLabel(PodLabel label) {
    return addresses.getOrDefault(label, List.of());
  }

  private static void forEachLabel(PolicyPodAttributes pod, Consumer<PodLabel> action) {
    var labels = pod.labels();
    if (labels == null) {
      action.accept(PodLabel.ANY);
    } else {
      labels.forEach((key, value) -> action.accept(new PodLabel(key, value)));
    }
  }
}
