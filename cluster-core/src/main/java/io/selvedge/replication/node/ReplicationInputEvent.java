// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.ObservedEndpoint;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** An event for a {@link RecordReplicationStateMachine} to process. */
public sealed interface ReplicationInputEvent {
  /** Signals that one {@link GossipSettings#tick} interval has elapsed. */
  record Tick() implements ReplicationInputEvent {}

  /** Delivers a datagram received from a fabric address. */
  record Datagram(IpAddress from, Bytes bytes) implements ReplicationInputEvent {}

  /** Signals that datagrams were dropped unread because the receive queue was full. */
  record QueueOverflowed(int datagrams) implements ReplicationInputEvent {}

  /** Delivers an unverified announcement received on the LAN. */
  record AnnouncementReceived(Bytes announcement) implements ReplicationInputEvent {}

  /** Sets the peers that are currently reachable. */
  record ReachablePeersChanged(SortedSet<RecordSubjectId> peers) implements ReplicationInputEvent {
    public ReachablePeersChanged {
      peers = new TreeSet<>(peers);
    }
  }

  /** Provides the source addresses that a connector observes for its peers. */
  record EndpointsObserved(SortedMap<RecordSubjectId, ObservedEndpoint> peers)
      implements ReplicationInputEvent {
    public EndpointsObserved {
      peers = new TreeMap<>(peers);
    }
  }

  /** Sets the host's underlay addresses, which exclude the addresses that Selvedge manages. */
  record UnderlayChanged(List<IpAddress> addresses) implements ReplicationInputEvent {
    public UnderlayChanged {
      addresses = List.copyOf(addresses);
    }
  }

  /**
   * Provides a payload that this node should publish about itself, such as its {@link
   * io.selvedge.model.LocalServicePods}.
   */
  record LocalRecordChanged(Payload payload) implements ReplicationInputEvent {}

  /**
   * Sets all Services that this connector exports. Only the differences from the stored records are
   * published. Until the first such input, the exports of an earlier run stay in effect.
   *
   * @param parts all exports; unchanged exports are shared with the previous snapshot
   */
  record ExportsChanged(TrustedServices parts) implements ReplicationInputEvent {}

  /** Sets the control addresses of the remote connectors that are currently reachable. */
  record RemoteConnectorsChanged(Set<IpAddress> reachable) implements ReplicationInputEvent {
    public RemoteConnectorsChanged {
      reachable = Set.copyOf(reachable);
    }
  }

  /** Delivers a datagram that arrived at this connector's control address. */
  record RemoteClusterDatagram(IpAddress from, Bytes bytes) implements ReplicationInputEvent {}

  /**
   * Delivers records from a trusted source: the node's enrollment or an authority in the same
   * process.
   */
  record RecordsPublished(Collection<SignedRecord> records) implements ReplicationInputEvent {
    public RecordsPublished {
      records = List.copyOf(records);
    }
  }

  /** Signals that this node has stopped using its direct path to a peer, which must be notified. */
  record FellBackToRelay(RecordSubjectId peer) implements ReplicationInputEvent {}
}
