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

/** What happens to a {@link RecordReplica}. */
public sealed interface FabricInput {
    /** That {@link GossipSettings#tick} went by. */
    record Tick() implements FabricInput {}

    /** A datagram that came from a fabric address. */
    record Datagram(IpAddress from, Bytes bytes) implements FabricInput {}

    /** So many datagrams came that no room was left for: they were dropped unread. */
    record Overrun(int datagrams) implements FabricInput {}

    /** What somebody on the LAN announced of itself. */
    record Overheard(Bytes announcement) implements FabricInput {}

    /** All peers that can be reached now. */
    record Reached(SortedSet<Subject> peers) implements FabricInput {
        public Reached {
            peers = new TreeSet<>(peers);
        }
    }

    /** As a connector: from where peers come, by subject. */
    record Sighted(SortedMap<Subject, ObservedEndpoint> peers) implements FabricInput {
        public Sighted {
            peers = new TreeMap<>(peers);
        }
    }

    /** The addresses of this machine that are not Selvedge's own. */
    record Underlay(List<IpAddress> addresses) implements FabricInput {
        public Underlay {
            addresses = List.copyOf(addresses);
        }
    }

    /** What this node has to say of itself, as its {@link LocalPods}. */
    record Said(Payload payload) implements FabricInput {}

    /** Records handed over by whom this node trusts: its enrolment, the authority beside it. */
    record Published(Collection<SignedRecord> records) implements FabricInput {
        public Published {
            records = List.copyOf(records);
        }
    }

    /** This node has left its direct path to a peer, who is to hear of it. */
    record Detoured(Subject peer) implements FabricInput {}
}
