// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * How the cloud's pods reach an edge.
 *
 * @param denied whether nothing passes between its pods and the cloud's (N18)
 * @param addresses that Kubernetes has of the node, and so of its host-network pods (N2)
 */
public record CloudAccess(boolean denied, SortedSet<IpAddress> addresses) {

    /** Of a Node, {@code "false"} to deny it. No kubelet may change a label of this domain. */
    public static final String LABEL = "selvedge.node-restriction.kubernetes.io/cloud-access";

    /** By the addresses of its pods alone. */
    public static final CloudAccess PODS = new CloudAccess(false, new TreeSet<>());

    public CloudAccess {
        addresses = Collections.unmodifiableSortedSet(new TreeSet<>(addresses));
    }
}
