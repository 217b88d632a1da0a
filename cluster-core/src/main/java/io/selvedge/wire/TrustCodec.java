// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.ByteString;
import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.TrustBundle.Authority;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.wire.proto.AuthorityProto;
import io.selvedge.wire.proto.RevocationProto;
import io.selvedge.wire.proto.RosterProto;
import io.selvedge.wire.proto.SitesProto;
import io.selvedge.wire.proto.TrustBundleProto;
import io.selvedge.wire.proto.UnconstrainedProto;

/** Encodes and decodes the record payloads for trust bundles, revocations and rosters. */
final class TrustCodec {
    private TrustCodec() {}

    static RevocationProto revocation(Payload.Revocation revocation) {
        var proto =
                RevocationProto.newBuilder()
                        .setRevoked(ProtobufFieldConverter.string(revocation.revoked().bytes()))
                        .setReason(revocation.reason());
        if (revocation.holder()
                instanceof Payload.Revocation.RevokedKeyOwner(var node, var name, var address)) {
            proto.setNode(node.toString())
                    .setName(name)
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
                                        "revocation.fabric_address", proto.getFabricAddress())));
    }

    static TrustBundleProto bundle(Payload.TrustBundle bundle) {
        return TrustBundleProto.newBuilder()
                .addAllAuthorities(
                        bundle.authorities().stream().map(TrustCodec::authority).toList())
                .build();
    }

    static Payload bundle(TrustBundleProto proto) throws MalformedRecordException {
        var authorities =
                ProtobufFieldConverter.list(
                        "trust.authorities",
                        proto.getAuthoritiesList(),
                        (_, one) -> TrustCodec.authority(one));
        return ProtobufFieldConverter.checked(
                "trust.authorities", () -> new Payload.TrustBundle(authorities));
    }

    private static AuthorityProto authority(Authority authority) {
        var proto =
                AuthorityProto.newBuilder()
                        .setKey(ProtobufFieldConverter.string(authority.key().bytes()));
        switch (authority.limits()) {
            case AuthorityConstraints.Unconstrained() ->
                    proto.setUnconstrained(UnconstrainedProto.getDefaultInstance());
            case AuthorityConstraints.LimitedToSites(var sites, var podCidrs, var fabricCidr) ->
                    proto.setOfSites(
                            SitesProto.newBuilder()
                                    .addAllSites(sites)
                                    .addAllPodCidrs(ProtobufFieldConverter.cidrs(podCidrs))
                                    .setFabricCidr(ProtobufFieldConverter.cidr(fabricCidr)));
        }
        return proto.build();
    }

    private static Authority authority(AuthorityProto proto) throws MalformedRecordException {
        var key = ProtobufFieldConverter.bytes("trust.authorities.key", proto.getKey(), 32);
        return new Authority(new RecordPublicKey(key), limits(proto));
    }

    /**
     * Decodes the constraints of an authority. Missing or unknown constraints are rejected, because
     * ignoring them would give the authority too much power.
     */
    private static AuthorityConstraints limits(AuthorityProto proto)
            throws MalformedRecordException {
        return switch (proto.getLimitsCase()) {
            case UNCONSTRAINED -> new AuthorityConstraints.Unconstrained();
            case OF_SITES -> sites(proto.getOfSites());
            case LIMITS_NOT_SET ->
                    throw new MalformedRecordException(
                            "trust.authorities.limits", "are missing or of an unknown kind");
        };
    }

    private static AuthorityConstraints sites(SitesProto proto) throws MalformedRecordException {
        return new AuthorityConstraints.LimitedToSites(
                ProtobufFieldConverter.set(
                        "trust.authorities.sites",
                        proto.getSitesList(),
                        ProtobufFieldConverter::name),
                ProtobufFieldConverter.cidrs(
                        "trust.authorities.pod_cidrs", proto.getPodCidrsList()),
                ProtobufFieldConverter.cidr(
                        "trust.authorities.fabric_cidr", proto.getFabricCidr()));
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
        long publication =
                ProtobufFieldConverter.count("roster.publication", proto.getPublication());
        if (publication == 0) {
            throw new MalformedRecordException("roster.publication", "is missing");
        }
        int slices =
                ProtobufFieldConverter.number(
                        "roster.slices", proto.getSlices(), 1, Integer.MAX_VALUE);
        int slice = ProtobufFieldConverter.number("roster.slice", proto.getSlice(), 0, slices - 1);
        var live = ProtobufFieldConverter.set("roster.live", proto.getLiveList(), TrustCodec::hash);
        return ProtobufFieldConverter.checked(
                "roster.live", () -> new Payload.Roster(publication, slice, slices, live));
    }

    private static Bytes hash(String field, ByteString value) throws MalformedRecordException {
        return ProtobufFieldConverter.bytes(field, value, Payload.Roster.HASH_SIZE);
    }
}
