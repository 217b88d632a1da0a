// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The pods that are scheduled to one node, as published by the authority in that node's scope. The
 * node itself cannot change their labels.
 *
 * @param pods the pods, by {@link PodIdentity#id}
 */
public record NodePods(SortedMap<String, PodIdentity> pods) {
    public NodePods {
        pods = Collections.unmodifiableSortedMap(new TreeMap<>(pods));
    }
}
