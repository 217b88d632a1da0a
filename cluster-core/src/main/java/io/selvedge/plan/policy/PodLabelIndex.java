// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Indexes pod addresses by their labels, so that a selector need not be matched against every pod.
 * Not thread-safe.
 */
final class PodLabelIndex {
    /** The addresses are in sorted lists, which need much less memory than sets. */
    private final Map<PodLabel, List<IpAddress>> addresses = new HashMap<>();

    /** Adds an address that is not in the index. */
    void add(IpAddress address, PolicyPod pod) {
        forEachLabel(
                pod,
                label -> {
                    var list = addresses.computeIfAbsent(label, _ -> new ArrayList<>(1));
                    list.add(-Collections.binarySearch(list, address) - 1, address);
                });
    }

    /** Removes an address that was added with the same pod. */
    void remove(IpAddress address, PolicyPod pod) {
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

    /** Passes the addresses of the pods that have the label or whose labels are unknown. */
    void forEachCandidate(PodLabel label, Consumer<IpAddress> action) {
        addresses.getOrDefault(label, List.of()).forEach(action);
        addresses.getOrDefault(PodLabel.ANY, List.of()).forEach(action);
    }

    private static void forEachLabel(PolicyPod pod, Consumer<PodLabel> action) {
        var labels = pod.labels();
        if (labels == null) {
            action.accept(PodLabel.ANY);
        } else {
            labels.forEach((key, value) -> action.accept(new PodLabel(key, value)));
        }
    }
}
