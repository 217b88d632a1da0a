// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A bounded priority queue of the records to push to one gossip neighbour. It stores each record's
 * version-independent identifier (slot hash), so the version that is current at sending time is
 * sent.
 */
final class GossipPushQueue {
  /** The priority of revocations, which are sent first. */
  static final int MOST_URGENT = 0;

  /** The most urgent priority of the records that a busy cloud node sends in batches. */
  static final int BATCHED = 5;

  /** The priorities by which a routine record ranks below others of its type. */
  private static final int ROUTINE = 3;

  static final int LEAST_URGENT = 6 + ROUTINE;

  /** The priority of exports, which are sent after the records of all other priorities. */
  static final int EXPORTS = LEAST_URGENT + 1;

  /** The number of exports that a cluster can queue although another cluster has a backlog. */
  private static final int RESERVED_EXPORTS = 8;

  private final TreeMap<Integer, LinkedHashMap<Bytes, ReplicationScope>> waiting = new TreeMap<>();

  /** The queued exports by cluster. The clusters take turns, and none has an empty entry. */
  private final LinkedHashMap<ReplicationScope, LinkedHashSet<Bytes>> exports =
      new LinkedHashMap<>();

  private final int max;
  private int size;

  GossipPushQueue(int max) {
    this.max = max;
  }

  /**
   * A queued record, identified by its scope and its version-independent identifier (slot hash).
   */
  record QueuedRecord(ReplicationScope scope, Bytes slotHash) {}

  /**
   * Queues a record unless it is already queued. Returns false if the queue is full, in which case
   * a later comparison with the neighbour delivers the record.
   */
  boolean offer(ReplicationScope scope, Bytes slotHash, int urgency) {
    if (urgency == EXPORTS) {
      return offerExport(scope, slotHash);
    }
    var queue = waiting.get(urgency);
    if (queue != null && queue.containsKey(slotHash)) {
      return true;
    }
    // An eighth is reserved, so that routine records cannot crowd out urgent ones.
    if (size >= (urgency <= RecordType.URGENT ? max : max - max / 8)) {
      return false;
    }
    waiting.computeIfAbsent(urgency, _ -> new LinkedHashMap<>()).put(slotHash, scope);
    size++;
    return true;
  }

  /** Exports may fill half of the queue, and the first few of each cluster another quarter. */
  private boolean offerExport(ReplicationScope scope, Bytes slotHash) {
    var queue = exports.getOrDefault(scope, new LinkedHashSet<>());
    if (queue.contains(slotHash)) {
      return true;
    }
    if (size >= (queue.size() < RESERVED_EXPORTS ? max - max / 4 : max / 2)) {
      return false;
    }
    queue.add(slotHash);
    exports.put(scope, queue);
    size++;
    return true;
  }

  void remove(SignedRecord record) {
    var ofCluster = exports.get(record.scope());
    if (ofCluster != null && ofCluster.remove(record.slotHash())) {
      size--;
      if (ofCluster.isEmpty()) {
        exports.remove(record.scope());
      }
    }
    for (var queue : waiting.values()) {
      if (queue.remove(record.slotHash()) != null) {
        size--;
      }
    }
  }

  /**
   * Removes and returns the most urgent queued record, or returns null if no record is at least as
   * urgent as {@code leastUrgent}.
   */
  @Nullable QueuedRecord poll(int leastUrgent) {
    while (!waiting.isEmpty() && waiting.firstKey() <= leastUrgent) {
      var first = waiting.firstEntry().getValue().pollFirstEntry();
      if (first != null) {
        size--;
        return new QueuedRecord(first.getValue(), first.getKey());
      }
      waiting.pollFirstEntry();
    }
    var cluster = leastUrgent == EXPORTS ? exports.pollFirstEntry() : null;
    if (cluster == null) {
      return null;
    }
    var slotHash = cluster.getValue().removeFirst();
    if (!cluster.getValue().isEmpty()) {
      exports.put(cluster.getKey(), cluster.getValue());
    }
    size--;
    return new QueuedRecord(cluster.getKey(), slotHash);
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /**
   * Returns the push priority of a record. Lower values are sent first. Exports and their rosters
   * are sent last, so that another cluster cannot delay this cluster's own records.
   *
   * @param routine whether the record can wait whatever its type, as in a first download
   */
  static int urgency(ReplicationScope scope, RecordType type, boolean routine) {
    if (scope instanceof ReplicationScope.OfExports) {
      return EXPORTS;
    }
    return type.priority() + (routine && !(scope instanceof ReplicationScope.Fabric) ? ROUTINE : 0);
  }
}
