// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Map;

/**
 * A pod as its machine knows it, whatever the API thinks.
 *
 * @param labels none where the source does not have them
 */
public record RunningPod(
        String namespace,
        String name,
        List<IpAddress> addresses,
        Map<String, String> labels,
        Readiness readiness) {
    public RunningPod {
        addresses = List.copyOf(addresses);
        labels = Map.copyOf(labels);
    }

    /** Only a kubelet knows that a pod is ready; a runtime knows when it cannot be. */
    public enum Readiness {
        READY,
        UNREADY,
        UNKNOWN
    }

    /** As {@code namespace/name}. */
    public String id() {
        return namespace + "/" + name;
    }

    /** By its labels, or since the API has a pod of that name, on whichever node. */
    boolean belongsTo(ServiceSpec service) {
        var selector = service.options().selector();
        return namespace.equals(service.namespace())
                && ((!selector.isEmpty() && labels.entrySet().containsAll(selector.entrySet()))
                        || service.pods().stream().anyMatch(pod -> pod.name().equals(name)));
    }
}
