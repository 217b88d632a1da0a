// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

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
final class TrustCodec {
  private TrustCodec() {}

  static RevocationProto revocation(Payload.Revocation revocation) {
    var proto =
        RevocationProto.newBuilder()
            .setRevoked(ProtobufFieldConverter.string(revocation.revoked().bytes()))
            .setReason(revocation.reason());
    if (revocation.holder()
        instanceof Payload.Revocation.RevokedKeyOwner(var node, var name, var address, var key)) {
      proto
          .setNode(node.toString())
          .setName(name)
          .setIkeKey(ProtobufFieldConverter.string(key.spki()))
          .setFabricAddress(ProtobufFieldConverter.string(address.bytes()));
    }
    return proto.build();
  }

  static Payload revocation(RevocationProto proto) throws MalformedRecordException {
    return new Payload.Revocation(
        new RecordPublicKey(
            ProtobufFieldConverter.bytes("revocation.revoked", proto.getRevoked(), 32)),
        ProtobufFieldConverter.text("revocation.reason", proto.getReason()),
        proto.getNode().isEmpty()
            ? null
            : new Payload.Revocation.RevokedKeyOwner(
                ProtobufFieldConverter.subject("revocation.node", proto.getNode()),
                ProtobufFieldConverter.name("revocation.name", proto.getName()),
                ProtobufFieldConverter.address(
                    "revocation.fabric_address", proto.getFabricAddress()),
                ProtobufFieldConverter.checked(
                    "revocation.ike_key",
                    () -> new IkeKey(ProtobufFieldConverter.bytes(proto.getIkeKey())))));
  }

  static TrustBundleProto bundle(Payload.TrustBundle bundle) {
    return TrustBundleProto.newBuilder()
        .addAllAuthorities(bundle.authorities().stream().map(TrustCodec::authority).toList())
        .build();
  }

  static Payload bundle(TrustBundleProto proto) throws MalformedRecordException {
    var authorities =
        ProtobufFieldConverter.list(
            "trust.authorities", proto.getAuthoritiesList(), (_, one) -> TrustCodec.authority(one));
    return ProtobufFieldConverter.checked(
        "trust.authorities", () -> new Payload.TrustBundle(authorities));
  }

  private static AuthorityProto authority(RecordPublicKey key) {
    return AuthorityProto.newBuilder().setKey(ProtobufFieldConverter.string(key.bytes())).build();
  }

  private static RecordPublicKey authority(AuthorityProto proto) throws MalformedRecordException {
    return new RecordPublicKey(
        ProtobufFieldConverter.bytes("trust.authorities.key", proto.getKey(), 32));
  }

  static RosterProto roster(Payload.Roster roster) {
    return RosterProto.newBuilder()
        .setPublication(roster.publication())
        .setSlice(roster.slice())
        .setSlices(roster.slices())
        .addAllLive(roster.live().stream().map(ProtobufFieldConverter::string).toList())
        .build();
  }

  static Payload roster(RosterProto proto) throws MalformedRecordException {
    long publication = ProtobufFieldConverter.count("roster.publication", proto.getPublication());
    if (publication == 0) {
      throw new MalformedRecordException("roster.publication", "is missing");
    }
    int slices =
        ProtobufFieldConverter.number("roster.slices", proto.getSlices(), 1, Integer.MAX_VALUE);
    int slice = ProtobufFieldConverter.number("roster.slice", proto.getSlice(), 0, slices - 1);
    var live = ProtobufFieldConverter.set("roster.live", proto.getLiveList(), TrustCodec::hash);
    return ProtobufFieldConverter.checked(
        "roster.live", () -> new Payload.Roster(publication, slice, slices, live));
  }

  private static Bytes hash(String field, ByteString value) throws MalformedRecordException {
    return ProtobufFieldConverter.bytes(field, value, Payload.Roster.HASH_SIZE);
  }
}
