// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.replication.gossip.RejectionReason;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import java.util.List;

/** An action that the caller of a {@link RecordReplica} must perform. */
public sealed interface FabricEffect {
    /**
     * Persists the highest record version that this node may use, so that no version is reused after a crash. This must complete before any later effect is executed.
     */
    record Reserve(Version upTo) implements FabricEffect {}

    /** Persists newly accepted records. This must complete before anything is sent. */
    record Store(List<SignedRecord> records) implements FabricEffect {}

    /** Deletes records from storage. */
    record Delete(List<SignedRecord> records) implements FabricEffect {}

    /** Sends a datagram to a fabric address. */
    record Send(IpAddress to, Bytes datagram) implements FabricEffect {}

    /** Broadcasts this node's announcement on the LAN. */
    record Announce(Bytes announcement) implements FabricEffect {}

    /** Provides the new view after the stored records changed. */
    record ViewUpdated(View view) implements FabricEffect {}

    /** Provides the new set of trusted services. */
    record ServicesUpdated(Services services) implements FabricEffect {}

    /** Signals that a received datagram or record was rejected. */
    record Rejected(String from, RejectionReason cause, String detail) implements FabricEffect {}

    /**
     * Signals that another running node uses this node's key, and that this node has stopped
     * publishing records.
     */
    record DuplicateIdentity(Version seen) implements FabricEffect {}

    /** Signals that a peer has stopped using its direct path to this node. */
    record PeerLeftDirectPath(Subject peer) implements FabricEffect {}
}
