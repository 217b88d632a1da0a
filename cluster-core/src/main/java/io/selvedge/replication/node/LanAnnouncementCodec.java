// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses a node's LAN announcement, which consists of its signed grant and endpoint
 * records. Announcements let members of a Community discover each other using only the LAN. A
 * replayed announcement has no effect, and a forged one fails verification.
 */
final class LanAnnouncementCodec {
  private static final int RECORDS_MAX = 2;

  private LanAnnouncementCodec() {}

  sealed interface ParseResult {}

  /** The records of one node from a parsed announcement. Their signatures are not yet verified. */
  record Parsed(RecordSubjectId node, List<SignedRecord> records) implements ParseResult {}

  record Invalid(String reason) implements ParseResult {}

  /**
   * Builds an edge's announcement from the records in its node scope. Returns null unless they
   * include its trusted grant and its endpoint.
   */
  static @Nullable Bytes of(List<SignedRecord> ownScope, TrustedFabricView view) {
    var encoded = new ArrayList<Bytes>();
    boolean granted = false;
    boolean complete = false;
    for (var record : ownScope) {
      var subject = record.subject();
      switch (record.decodePayload()) {
        case NodeGrant payload -> {
          var trusted = view.nodeGrant(subject);
          if (!granted && trusted != null && trusted.equals(payload)) {
            encoded.add(record.bytes());
            granted = true;
          }
        }
        case Endpoint _ -> {
          var grant = view.nodeGrant(subject);
          if (grant != null && grant.isEdge() && grant.recordKey().equals(record.writer())) {
            encoded.add(record.bytes());
            complete = true;
          }
        }
        case null, default -> {}
      }
    }
    return complete && encoded.size() == RECORDS_MAX
        ? GossipCodec.encode(new GossipMessage.Push(encoded))
        : null;
  }

  static ParseResult parse(Bytes announcement) {
    try {
      if (!(GossipCodec.decode(announcement) instanceof GossipMessage.Push(var encoded))
          || encoded.isEmpty()
          || encoded.size() > RECORDS_MAX) {
        return new Invalid("a LAN announcement must consist of a grant and an endpoint");
      }
      var records = new ArrayList<SignedRecord>();
      for (var bytes : encoded) {
        records.add(SignedRecord.parse(bytes));
      }
      var node = records.getFirst().subject();
      for (var record : records) {
        var header = record.header();
        if (!header.subject().equals(node)
            || !header.scope().equals(new ReplicationScope.OfNode(node))) {
          return new Invalid("a LAN announcement must contain records of only one node");
        }
      }
      return new Parsed(node, records);
    } catch (MalformedRecordException malformed) {
      return new Invalid(String.valueOf(malformed.getMessage()));
    }
  }
}
