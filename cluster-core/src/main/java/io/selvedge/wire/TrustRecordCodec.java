// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.address;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.positive;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;
import static io.selvedge.wire.ProtobufFieldConverter.set;
import static io.selvedge.wire.ProtobufFieldConverter.subject;
import static io.selvedge.wire.ProtobufFieldConverter.text;

import com.google.protobuf.ByteString;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.wire.proto.AuthorityProto;
import io.selvedge.wire.proto.RevocationProto;
import io.selvedge.wire.proto.RosterProto;
import io.selvedge.wire.proto.TrustBundleProto;

/** Encodes and decodes the record payloads for trust bundles, revocations and rosters. */
final class TrustRecordCodec {
  private TrustRecordCodec() {}

  static RevocationProto revocation(Payload.Revocation revocation) {
    var proto =
        RevocationProto.newBuilder()
            .setRevoked(byteString(revocation.revoked()))
            .setReason(revocation.reason());
    if (revocation.holder()
        instanceof Payload.Revocation.RevokedKeyOwner(var node, var name, var address, var key)) {
      proto
          .setNode(node.toString())
          .setName(name)
          .setIkeKey(byteString(key))
          .setFabricAddress(byteString(address));
    }
    return proto.build();
  }

  static Payload revocation(RevocationProto proto) throws MalformedRecordException {
    return new Payload.Revocation(
        recordKey("revocation.revoked", proto.getRevoked()),
        text("revocation.reason", proto.getReason()),
        proto.getNode().isEmpty()
            ? null
            : new Payload.Revocation.RevokedKeyOwner(
                subject("revocation.node", proto.getNode()),
                name("revocation.name", proto.getName()),
                address("revocation.fabric_address", proto.getFabricAddress()),
                checked("revocation.ike_key", () -> new IkeKey(bytes(proto.getIkeKey())))));
  }

  static TrustBundleProto bundle(Payload.TrustBundle bundle) {
    return TrustBundleProto.newBuilder()
        .addAllAuthorities(bundle.authorities().stream().map(TrustRecordCodec::authority).toList())
        .build();
  }

  static Payload bundle(TrustBundleProto proto) throws MalformedRecordException {
    var authorities =
        list(
            "trust.authorities",
            proto.getAuthoritiesList(),
            (_, one) -> TrustRecordCodec.authority(one));
    return checked("trust.authorities", () -> new Payload.TrustBundle(authorities));
  }

  private static AuthorityProto authority(RecordPublicKey key) {
    return AuthorityProto.newBuilder().setKey(byteString(key)).build();
  }

  private static RecordPublicKey authority(AuthorityProto proto) throws MalformedRecordException {
    return recordKey("trust.authorities.key", proto.getKey());
  }

  static RosterProto roster(Payload.Roster roster) {
    return RosterProto.newBuilder()
        .setPublication(roster.publication())
        .setSlice(roster.slice())
        .setSlices(roster.slices())
        .addAllLive(roster.live().stream().map(ProtobufFieldConverter::byteString).toList())
        .build();
  }

  static Payload roster(RosterProto proto) throws MalformedRecordException {
    long publication = count("roster.publication", proto.getPublication());
    if (publication == 0) {
      throw new MalformedRecordException("roster.publication", "is missing");
    }
    int slices = positive("roster.slices", proto.getSlices());
    int slice = number("roster.slice", proto.getSlice(), 0, slices - 1);
    var live = set("roster.live", proto.getLiveList(), TrustRecordCodec::hash);
    return checked("roster.live", () -> new Payload.Roster(publication, slice, slices, live));
  }

  private static Bytes hash(String field, ByteString value) throws MalformedRecordException {
    return bytes(field, value, Payload.Roster.HASH_SIZE);
  }
}
