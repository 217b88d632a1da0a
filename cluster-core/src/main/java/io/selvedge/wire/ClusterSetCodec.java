// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.AddressTranslation;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IkeKey;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.wire.proto.ClusterAdmissionProto;
import io.selvedge.wire.proto.ClusterCommunityProto;
import io.selvedge.wire.proto.ClusterConnectorProto;
import io.selvedge.wire.proto.ClusterMemberProto;
import io.selvedge.wire.proto.ClusterMembershipProto;
import io.selvedge.wire.proto.ClusterProfileProto;
import io.selvedge.wire.proto.ClusterRouteProto;
import io.selvedge.wire.proto.ClusterRoutesProto;
import io.selvedge.wire.proto.ExportedServiceProto;
import io.selvedge.wire.proto.PrefixPairProto;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/** Encodes and decodes the record payloads that connect the clusters of a cluster set. */
final class ClusterSetCodec {
    private ClusterSetCodec() {}

    static ClusterMembershipProto membership(ClusterSetMembership membership) {
        return ClusterMembershipProto.newBuilder()
                .setHost(membership.host())
                .setHostRoot(WireFields.string(membership.hostRoot().bytes()))
                .setActive(membership.active())
                .setGeneration(membership.generation())
                .addAllRetainedCidrs(WireFields.cidrs(membership.retainedCidrs()))
                .addAllAllowedCidrs(WireFields.cidrs(membership.allowedCidrs()))
                .addAllNodeCidrs(WireFields.cidrs(membership.nodeCidrs()))
                .build();
    }

    static Payload membership(ClusterMembershipProto proto) throws MalformedRecordException {
        return new ClusterSetMembership(
                WireFields.name("membership.host", proto.getHost()),
                new RecordPublicKey(
                        WireFields.bytes("membership.host_root", proto.getHostRoot(), 32)),
                proto.getActive(),
                WireFields.cidrs("membership.retained_cidrs", proto.getRetainedCidrsList()),
                WireFields.cidrs("membership.allowed_cidrs", proto.getAllowedCidrsList()),
                WireFields.cidrs("membership.node_cidrs", proto.getNodeCidrsList()),
                proto.getGeneration());
    }

    static ClusterAdmissionProto admission(ClusterSetAdmission admission) {
        var proto =
                ClusterAdmissionProto.newBuilder()
                        .setName(admission.name())
                        .setRoot(WireFields.string(admission.root().bytes()))
                        .addAllPodCidrs(WireFields.cidrs(admission.podCidrs()))
                        .addAllReservedCidrs(WireFields.cidrs(admission.reservedCidrs()))
                        .addAllRetainedCidrs(WireFields.cidrs(admission.retainedCidrs()))
                        .setControlCidr(WireFields.cidr(admission.controlCidr()))
                        .addAllExportNamespaces(admission.exportNamespaces())
                        .setRemoved(admission.removed())
                        .setLeft(admission.left())
                        .setGeneration(admission.generation())
                        .addAllTranslatedPodCidrs(pairs(admission.translation().own()))
                        .addAllAliases(pairs(admission.translation().aliases()));
        admission
                .communities()
                .forEach((name, members) ->
                        proto.addCommunities(
                                ClusterCommunityProto.newBuilder()
                                        .setName(name)
                                        .addAllMembers(members)));
        return proto.build();
    }

    static Payload admission(ClusterAdmissionProto proto) throws MalformedRecordException {
        var root = new RecordPublicKey(WireFields.bytes("admission.root", proto.getRoot(), 32));
        var pods = WireFields.cidrs("admission.pod_cidrs", proto.getPodCidrsList());
        var reserved = WireFields.cidrs("admission.reserved_cidrs", proto.getReservedCidrsList());
        var retained = WireFields.cidrs("admission.retained_cidrs", proto.getRetainedCidrsList());
        var control = WireFields.cidr("admission.control_cidr", proto.getControlCidr());
        var namespaces =
                WireFields.set(
                        "admission.export_namespaces",
                        proto.getExportNamespacesList(),
                        WireFields::name);
        var communities = new TreeMap<String, SortedSet<String>>();
        for (var each : proto.getCommunitiesList()) {
            communities.put(
                    WireFields.name("admission.communities.name", each.getName()),
                    WireFields.set(
                            "admission.communities.members",
                            each.getMembersList(),
                            WireFields::name));
        }
        var own = pairs("admission.translated_pod_cidrs", proto.getTranslatedPodCidrsList());
        var aliases = pairs("admission.aliases", proto.getAliasesList());
        return WireFields.checked(
                "admission",
                () ->
                        new ClusterSetAdmission(
                                proto.getName(),
                                root,
                                pods,
                                reserved,
                                control,
                                namespaces,
                                communities,
                                proto.getRemoved(),
                                retained,
                                proto.getLeft(),
                                proto.getGeneration(),
                                new AddressTranslation(own, aliases)));
    }

    private static List<PrefixPairProto> pairs(SortedMap<Cidr, Cidr> exposedByLocal) {
        return exposedByLocal.entrySet().stream()
                .map(pair ->
                        PrefixPairProto.newBuilder()
                                .setLocal(WireFields.cidr(pair.getKey()))
                                .setExposed(WireFields.cidr(pair.getValue()))
                                .build())
                .toList();
    }

    private static SortedMap<Cidr, Cidr> pairs(String field, List<PrefixPairProto> protos)
            throws MalformedRecordException {
        var exposedByLocal = new TreeMap<Cidr, Cidr>();
        for (var pair : protos) {
            exposedByLocal.put(
                    WireFields.cidr(field + ".local", pair.getLocal()),
                    WireFields.cidr(field + ".exposed", pair.getExposed()));
        }
        return exposedByLocal;
    }

    static ClusterProfileProto profile(MemberClusterProfile profile) {
        var proto =
                ClusterProfileProto.newBuilder()
                        .setZone(profile.zone())
                        .setRegion(profile.region())
                        .addAllTrust(profile.trust().stream().map(WireFields::string).toList())
                        .setLeft(profile.left());
        for (var each : profile.connectors()) {
            proto.addConnectors(
                    ClusterConnectorProto.newBuilder()
                            .setName(each.name())
                            .setRecordKey(WireFields.string(each.recordKey().bytes()))
                            .setIkeKey(WireFields.string(each.ikeKey().spki()))
                            .setOffset(each.offset())
                            .addAllPublicAddresses(WireFields.addresses(each.publicAddresses()))
                            .setPublicPort(each.publicPort()));
        }
        profile.members()
                .forEach((name, cidrs) ->
                        proto.addMembers(
                                ClusterMemberProto.newBuilder()
                                        .setName(name)
                                        .addAllPodCidrs(WireFields.cidrs(cidrs))));
        return proto.build();
    }

    static Payload profile(ClusterProfileProto proto) throws MalformedRecordException {
        var zone = WireFields.text("profile.zone", proto.getZone());
        var region = WireFields.text("profile.region", proto.getRegion());
        var trust = proto.getTrustList().stream().map(each -> WireFields.bytes(each)).toList();
        var connectors =
                WireFields.list(
                        "profile.connectors",
                        proto.getConnectorsList(),
                        ClusterSetCodec::connector);
        var members = new TreeMap<String, SortedSet<Cidr>>();
        for (var each : proto.getMembersList()) {
            members.put(
                    WireFields.name("profile.members.name", each.getName()),
                    WireFields.cidrs("profile.members.pod_cidrs", each.getPodCidrsList()));
        }
        return WireFields.checked(
                "profile",
                () ->
                        new MemberClusterProfile(
                                zone, region, trust, connectors, members, proto.getLeft()));
    }

    private static MemberClusterProfile.Connector connector(
            String field, ClusterConnectorProto proto) throws MalformedRecordException {
        var key =
                new RecordPublicKey(
                        WireFields.bytes(field + ".record_key", proto.getRecordKey(), 32));
        var addresses =
                WireFields.addresses(field + ".public_addresses", proto.getPublicAddressesList());
        int port = WireFields.number(field + ".public_port", proto.getPublicPort(), 0, 0xffff);
        return WireFields.checked(
                field,
                () ->
                        new MemberClusterProfile.Connector(
                                proto.getName(),
                                key,
                                new IkeKey(WireFields.bytes(proto.getIkeKey())),
                                proto.getOffset(),
                                addresses,
                                port));
    }

    static ExportedServiceProto export(ExportedService export) {
        return ExportedServiceProto.newBuilder()
                .setSpec(ServiceCodec.service(export.spec()))
                .build();
    }

    static Payload export(ExportedServiceProto proto) throws MalformedRecordException {
        return new ExportedService(ServiceCodec.service(proto.getSpec()));
    }

    static ClusterRoutesProto routes(RemoteClusterRoutes routes) {
        var proto = ClusterRoutesProto.newBuilder();
        routes.clusters()
                .forEach((cluster, route) ->
                        proto.addRoutes(
                                ClusterRouteProto.newBuilder()
                                        .setCluster(cluster)
                                        .setState(
                                                switch (route.state()) {
                                                    case DOWN -> 0;
                                                    case DIRECT -> 1;
                                                    case RELAYED -> 2;
                                                })
                                        .setConnector(route.connector())
                                        .setSince(route.since())));
        return proto.build();
    }

    static Payload routes(ClusterRoutesProto proto) throws MalformedRecordException {
        var routes = new TreeMap<String, RemoteClusterRoutes.Route>();
        for (var each : proto.getRoutesList()) {
            var state =
                    switch (each.getState()) {
                        case 1 -> RemoteClusterRoutes.State.DIRECT;
                        case 2 -> RemoteClusterRoutes.State.RELAYED;
                        default -> RemoteClusterRoutes.State.DOWN;
                    };
            routes.put(
                    WireFields.name("routes.cluster", each.getCluster()),
                    new RemoteClusterRoutes.Route(
                            state,
                            WireFields.text("routes.connector", each.getConnector()),
                            WireFields.count("routes.since", each.getSince())));
        }
        return new RemoteClusterRoutes(routes);
    }
}
