// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Subject;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ObservedEndpoint;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** An event for a {@link RecordReplica} to process. */
public sealed interface FabricInput {
    /** Signals that one {@link GossipSettings#tick} interval has elapsed. */
    record Tick() implements FabricInput {}

    /** Delivers a datagram received from a fabric address. */
    record Datagram(IpAddress from, Bytes bytes) implements FabricInput {}

    /** Signals that datagrams were dropped unread because the receive queue was full. */
    record QueueOverflowed(int datagrams) implements FabricInput {}

    /** Delivers an unverified announcement received on the LAN. */
    record AnnouncementReceived(Bytes announcement) implements FabricInput {}

    /** Sets the peers that are currently reachable. */
    record ReachablePeersChanged(SortedSet<Subject> peers) implements FabricInput {
        public ReachablePeersChanged {
            peers = new TreeSet<>(peers);
        }
    }

    /** Provides the source addresses that a connector observes for its peers. */
    record EndpointsObserved(SortedMap<Subject, ObservedEndpoint> peers) implements FabricInput {
        public EndpointsObserved {
            peers = new TreeMap<>(peers);
        }
    }

    /** Sets the host's underlay addresses, which exclude the addresses that Selvedge manages. */
    record UnderlayChanged(List<IpAddress> addresses) implements FabricInput {
        public UnderlayChanged {
            addresses = List.copyOf(addresses);
        }
    }

    /**
     * Provides a payload that this node should publish about itself, such as its {@link
     * io.selvedge.model.LocalPods}.
     */
    record LocalRecordChanged(Payload payload) implements FabricInput {}

    /**
     * Delivers records from a trusted source: the node's enrollment or an authority in the same
     * process.
     */
    record Published(Collection<SignedRecord> records) implements FabricInput {
        public Published {
            records = List.copyOf(records);
        }
    }

    /**
     * Signals that this node has stopped using its direct path to a peer, which must be notified.
     */
    record DirectPathLeft(Subject peer) implements FabricInput {}
}
