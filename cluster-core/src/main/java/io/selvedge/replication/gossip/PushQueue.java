// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.SignedRecord;
import java.util.LinkedHashMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A bounded priority queue of the records to push to one gossip neighbour. It stores each record's
 * version-independent identifier (slot hash), so the version that is current at sending time is
 * sent.
 */
final class PushQueue {
    /** The priority of revocations, which are sent first. */
    static final int MOST_URGENT = 0;

    static final int LEAST_URGENT = 6;

    private final TreeMap<Integer, LinkedHashMap<Bytes, Scope>> waiting = new TreeMap<>();
    private final int max;
    private int size;

    PushQueue(int max) {
        this.max = max;
    }

    /**
     * A queued record, identified by its scope and its version-independent identifier (slot hash).
     */
    record QueuedSlot(Scope scope, Bytes slotHash) {}

    /**
     * Queues a record unless it is already queued. Returns false if the queue is full, in which
     * case a later comparison with the neighbour delivers the record. Exports may fill only half of
     * the queue.
     */
    boolean offer(Scope scope, Bytes slotHash, int urgency) {
        var queue = waiting.get(urgency);
        if (queue != null && queue.containsKey(slotHash)) {
            return true;
        }
        if (size == max || (scope instanceof Scope.OfExports && size > max / 2)) {
            return false;
        }
        waiting.computeIfAbsent(urgency, _ -> new LinkedHashMap<>()).put(slotHash, scope);
        size++;
        return true;
    }

    void remove(SignedRecord record) {
        var queue = waiting.get(urgency(record.scope(), record.header().type()));
        if (queue != null && queue.remove(record.slotHash()) != null) {
            size--;
        }
    }

    /**
     * Removes and returns the most urgent queued record, or returns null if no record is at least
     * as urgent as {@code leastUrgent}.
     */
    @Nullable QueuedSlot poll(int leastUrgent) {
        while (!waiting.isEmpty() && waiting.firstKey() <= leastUrgent) {
            var first = waiting.firstEntry().getValue().pollFirstEntry();
            if (first != null) {
                size--;
                return new QueuedSlot(first.getValue(), first.getKey());
            }
            waiting.pollFirstEntry();
        }
        return null;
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
     */
    static int urgency(Scope scope, RecordType type) {
        if (scope instanceof Scope.OfExports) {
            return LEAST_URGENT;
        }
        return switch (type.number()) {
            case 6 -> MOST_URGENT; // Revocation
            case 1, 7, 14 -> 1; // FabricSettings, TrustBundle, ClusterMembership
            case 2, 3, 8 -> 2; // NodeGrant, Community, Roster
            case 15, 16 -> 2; // ClusterAdmission, ClusterProfile
            case 4, 12, 13, 18 -> 3; // Endpoint, ActiveConnectors, NatMapping, ClusterRoutes
            case 5 -> 4; // Observation
            case 10, 11 -> 4; // LocalPods, PeerLatencies: ahead of the many services
            case 9 -> 5; // ServiceSpec
            default -> LEAST_URGENT;
        };
    }
}
