// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.stream.Stream;

/**
 * The objects that wait to be reconciled, ordered by priority and then by arrival. Not thread-safe.
 */
final class ServiceImportWorkQueue {
  /** The urgency of a write, from highest to lowest. */
  enum Priority {
    /** The EndpointSlice of a Service that may be in use, as in a failover. */
    ENDPOINTS,
    /** Any other object of an import that already has objects. */
    UPDATE,
    /** An object of a new import. */
    CREATION,
    /** A new ServiceImport that has to be written again when its ClusterSet IP is known. */
    INCOMPLETE
  }

  private final List<SequencedSet<ServiceImportObjectKey>> queues =
      Stream.<SequencedSet<ServiceImportObjectKey>>generate(LinkedHashSet::new)
          .limit(Priority.values().length)
          .toList();

  /** Adds an object. An object that already waits moves only to a higher priority. */
  @SuppressWarnings("EnumOrdinal") // the constants are declared in the order of their queues
  void add(ServiceImportObjectKey key, Priority priority) {
    int level = priority.ordinal();
    if (queues.subList(0, level).stream().noneMatch(queue -> queue.contains(key))) {
      queues.subList(level + 1, queues.size()).forEach(queue -> queue.remove(key));
      queues.get(level).add(key);
    }
  }

  boolean isEmpty() {
    return queues.stream().allMatch(SequencedSet::isEmpty);
  }

  /** Removes and returns the most urgent object. The queue must not be empty. */
  ServiceImportObjectKey take() {
    return queues.stream()
        .filter(queue -> !queue.isEmpty())
        .findFirst()
        .orElseThrow()
        .removeFirst();
  }
}
