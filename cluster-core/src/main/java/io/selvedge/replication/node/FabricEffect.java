// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.replication.gossip.Refusal;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import java.util.List;

/** What a {@link RecordReplica} is to do. */
public sealed interface FabricEffect {
    /** Versions of the own key up to this one are spoken for: to be persisted first. */
    record Reserve(Version upTo) implements FabricEffect {}

    /** Newly held: to be persisted before anything is sent. */
    record Store(List<SignedRecord> records) implements FabricEffect {}

    /** Kept no more. */
    record Forget(List<SignedRecord> records) implements FabricEffect {}

    /** A datagram for a fabric address. */
    record Send(IpAddress to, Bytes datagram) implements FabricEffect {}

    /** What everybody on the LAN may know of this node. */
    record Announce(Bytes announcement) implements FabricEffect {}

    /** Other records are held now, and this is what follows from them. */
    record Believe(View view) implements FabricEffect {}

    /** These are the services that are believed from now on. */
    record Serve(Services services) implements FabricEffect {}

    /** Something that arrived and was not taken in. */
    record Refused(String from, Refusal cause, String detail) implements FabricEffect {}

    /** Another living node writes with this node's key; this one writes nothing any more. */
    record DuplicateIdentity(Version seen) implements FabricEffect {}

    /** A peer has left its direct path to this node. */
    record DetourHeard(Subject peer) implements FabricEffect {}
}
