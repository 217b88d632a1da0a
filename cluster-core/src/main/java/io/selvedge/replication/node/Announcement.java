// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses a node's LAN announcement, which consists of its signed grant and endpoint records. Announcements let members of a Community discover each other using only the LAN. A replayed announcement has no effect, and a forged one fails verification.
 */
final class Announcement {
    private static final int RECORDS_MAX = 2;

    private Announcement() {}

    sealed interface Read {}

    /**
     * The records of one node from a parsed announcement. Their signatures are not yet verified.
     */
    record Heard(Subject node, List<SignedRecord> records) implements Read {}

    record Unusable(String why) implements Read {}

    /**
     * Builds an edge's announcement from the records in its node scope. Returns null unless they include its trusted grant and its endpoint.
     */
    static @Nullable Bytes of(List<SignedRecord> ownScope, View view) {
        var told = new ArrayList<Bytes>();
        boolean granted = false;
        boolean complete = false;
        for (var record : ownScope) {
            var subject = record.header().subject();
            switch (record.statement().map(DecodedRecord::payload).orElse(null)) {
                case NodeGrant says -> {
                    var believed = view.grant(subject);
                    if (!granted && believed != null && believed.payload().equals(says)) {
                        told.add(record.bytes());
                        granted = true;
                    }
                }
                case Endpoint _ -> {
                    var grant = view.grant(subject);
                    if (grant != null
                            && grant.payload().isEdge()
                            && grant.payload().recordKey().equals(record.header().writer())) {
                        told.add(record.bytes());
                        complete = true;
                    }
                }
                case null, default -> {}
            }
        }
        return complete && told.size() == RECORDS_MAX
                ? GossipCodec.encode(new GossipMessage.Push(told))
                : null;
    }

    static Read read(Bytes announcement) {
        try {
            if (!(GossipCodec.decode(announcement) instanceof GossipMessage.Push(var told))
                    || told.isEmpty()
                    || told.size() > RECORDS_MAX) {
                return new Unusable("a LAN announcement must consist of a grant and an endpoint");
            }
            var records = new ArrayList<SignedRecord>();
            for (var bytes : told) {
                records.add(SignedRecord.parse(bytes));
            }
            var node = records.getFirst().header().subject();
            for (var record : records) {
                var header = record.header();
                if (!header.subject().equals(node)
                        || !header.scope().equals(new Scope.OfNode(node))) {
                    return new Unusable("a LAN announcement must contain records of only one node");
                }
            }
            return new Heard(node, records);
        } catch (MalformedRecord malformed) {
            return new Unusable(String.valueOf(malformed.getMessage()));
        }
    }
}
