// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The pods that are scheduled to one node, as published by the authority in that node's scope. The
 * node itself cannot change their labels.
 *
 * @param pods the pods, by {@link PodIdentity#id}
 * @param part the number of this record, if the pods are split over several records
 * @param parts the number of those records, or 0 if this record is no longer used
 */
public record NodePods(SortedMap<String, PodIdentity> pods, int part, int parts)
    implements Payload {
  public static final int MAX_PARTS = 256;

  public NodePods {
    pods = ImmutableCopies.sortedMap(pods);
  }

  /** Creates the list of all pods of a node. */
  public NodePods(SortedMap<String, PodIdentity> pods) {
    this(pods, 0, 1);
  }

  /** Returns the subject of a part of a node's {@code NodePods} or {@link PodAddresses}. */
  public static RecordSubjectId subject(RecordSubjectId node, int part) {
    return part == 0 ? node : new RecordSubjectId(node.cluster(), node.uid() + "#" + part);
  }

  public RecordSubjectId subject(RecordSubjectId node) {
    return subject(node, part);
  }

  /** Returns the payload that replaces this part when the node's pods need fewer parts. */
  public NodePods emptied() {
    return new NodePods(new TreeMap<>(), part, 0);
  }

  @Override
  public RecordType type() {
    return RecordType.NODE_PODS;
  }
}
