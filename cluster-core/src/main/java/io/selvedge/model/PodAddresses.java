// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;

/**
 * The addresses that a node has assigned to its pods, as published by that node. They replace the
 * addresses in {@link NodePods}, so peers follow a restarted pod without the authority. A receiver
 * accepts an address only if it is in the node's pod CIDRs and the pod is scheduled to the node.
 */
public record PodAddresses(List<Entry> entries) {
    public PodAddresses {
        entries = List.copyOf(entries);
    }

    /**
     * The addresses of one pod.
     *
     * @param pod the pod, as {@code namespace/name}
     * @param uid empty if the container runtime did not provide it
     */
    public record Entry(String pod, String uid, List<IpAddress> addresses) {
        public Entry {
            addresses = List.copyOf(addresses);
        }
    }
}
