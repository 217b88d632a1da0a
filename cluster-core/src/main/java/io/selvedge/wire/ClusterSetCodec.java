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
        .setHostRoot(ProtobufFieldConverter.string(membership.hostRoot().bytes()))
        .setActive(membership.active())
        .setGeneration(membership.generation())
        .addAllRetainedCidrs(ProtobufFieldConverter.cidrs(membership.retainedCidrs()))
        .addAllAllowedCidrs(ProtobufFieldConverter.cidrs(membership.allowedCidrs()))
        .addAllNodeCidrs(ProtobufFieldConverter.cidrs(membership.nodeCidrs()))
        .build();
  }

  static Payload membership(ClusterMembershipProto proto) throws MalformedRecordException {
    return new ClusterSetMembership(
        ProtobufFieldConverter.name("membership.host", proto.getHost()),
        new RecordPublicKey(
            ProtobufFieldConverter.bytes("membership.host_root", proto.getHostRoot(), 32)),
        proto.getActive(),
        ProtobufFieldConverter.cidrs("membership.retained_cidrs", proto.getRetainedCidrsList()),
        ProtobufFieldConverter.cidrs("membership.allowed_cidrs", proto.getAllowedCidrsList()),
        ProtobufFieldConverter.cidrs("membership.node_cidrs", proto.getNodeCidrsList()),
        proto.getGeneration());
  }

  static ClusterAdmissionProto admission(ClusterSetAdmission admission) {
    var proto =
        ClusterAdmissionProto.newBuilder()
            .setName(admission.name())
            .setRoot(ProtobufFieldConverter.string(admission.root().bytes()))
            .addAllPodCidrs(ProtobufFieldConverter.cidrs(admission.podCidrs()))
            .addAllReservedCidrs(ProtobufFieldConverter.cidrs(admission.reservedCidrs()))
            .addAllRetainedCidrs(ProtobufFieldConverter.cidrs(admission.retainedCidrs()))
            .setControlCidr(ProtobufFieldConverter.cidr(admission.controlCidr()))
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
                ClusterCommunityProto.newBuilder().setName(name).addAllMembers(members)));
    return proto.build();
  }

  static Payload admission(ClusterAdmissionProto proto) throws MalformedRecordException {
    var root =
        new RecordPublicKey(ProtobufFieldConverter.bytes("admission.root", proto.getRoot(), 32));
    var pods = ProtobufFieldConverter.cidrs("admission.pod_cidrs", proto.getPodCidrsList());
    var reserved =
        ProtobufFieldConverter.cidrs("admission.reserved_cidrs", proto.getReservedCidrsList());
    var retained =
        ProtobufFieldConverter.cidrs("admission.retained_cidrs", proto.getRetainedCidrsList());
    var control = ProtobufFieldConverter.cidr("admission.control_cidr", proto.getControlCidr());
    var namespaces =
        ProtobufFieldConverter.set(
            "admission.export_namespaces",
            proto.getExportNamespacesList(),
            ProtobufFieldConverter::name);
    var communities = new TreeMap<String, SortedSet<String>>();
    for (var each : proto.getCommunitiesList()) {
      communities.put(
          ProtobufFieldConverter.name("admission.communities.name", each.getName()),
          ProtobufFieldConverter.set(
              "admission.communities.members",
              each.getMembersList(),
              ProtobufFieldConverter::name));
    }
    var own = pairs("admission.translated_pod_cidrs", proto.getTranslatedPodCidrsList());
    var aliases = pairs("admission.aliases", proto.getAliasesList());
    return ProtobufFieldConverter.checked(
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
                .setLocal(ProtobufFieldConverter.cidr(pair.getKey()))
                .setExposed(ProtobufFieldConverter.cidr(pair.getValue()))
                .build())
        .toList();
  }

  private static SortedMap<Cidr, Cidr> pairs(String field, List<PrefixPairProto> protos)
      throws MalformedRecordException {
    var exposedByLocal = new TreeMap<Cidr, Cidr>();
    for (var pair : protos) {
      exposedByLocal.put(
          ProtobufFieldConverter.cidr(field + ".local", pair.getLocal()),
          ProtobufFieldConverter.cidr(field + ".exposed", pair.getExposed()));
    }
    return exposedByLocal;
  }

  static ClusterProfileProto profile(MemberClusterProfile profile) {
    var proto =
        ClusterProfileProto.newBuilder()
            .setZone(profile.zone())
            .setRegion(profile.region())
            .addAllTrust(profile.trust().stream().map(ProtobufFieldConverter::string).toList())
            .setLeft(profile.left());
    for (var each : profile.connectors()) {
      proto.addConnectors(
          ClusterConnectorProto.newBuilder()
              .setName(each.name())
              .setRecordKey(ProtobufFieldConverter.string(each.recordKey().bytes()))
              .setIkeKey(ProtobufFieldConverter.string(each.ikeKey().spki()))
              .setOffset(each.offset())
              .addAllPublicAddresses(ProtobufFieldConverter.addresses(each.publicAddresses()))
              .setPublicPort(each.publicPort()));
    }
    profile
        .members()
        .forEach((name, cidrs) ->
            proto.addMembers(
                ClusterMemberProto.newBuilder()
                    .setName(name)
                    .addAllPodCidrs(ProtobufFieldConverter.cidrs(cidrs))));
    return proto.build();
  }

  static Payload profile(ClusterProfileProto proto) throws MalformedRecordException {
    var zone = ProtobufFieldConverter.text("profile.zone", proto.getZone());
    var region = ProtobufFieldConverter.text("profile.region", proto.getRegion());
    var trust =
        proto.getTrustList().stream().map(each -> ProtobufFieldConverter.bytes(each)).toList();
    var connectors =
        ProtobufFieldConverter.list(
            "profile.connectors", proto.getConnectorsList(), ClusterSetCodec::connector);
    var members = new TreeMap<String, SortedSet<Cidr>>();
    for (var each : proto.getMembersList()) {
      members.put(
          ProtobufFieldConverter.name("profile.members.name", each.getName()),
          ProtobufFieldConverter.cidrs("profile.members.pod_cidrs", each.getPodCidrsList()));
    }
    return ProtobufFieldConverter.checked(
        "profile",
        () -> new MemberClusterProfile(zone, region, trust, connectors, members, proto.getLeft()));
  }

  private static MemberClusterProfile.Connector connector(String field, ClusterConnectorProto proto)
      throws MalformedRecordException {
    var key =
        new RecordPublicKey(
            ProtobufFieldConverter.bytes(field + ".record_key", proto.getRecordKey(), 32));
    var addresses =
        ProtobufFieldConverter.addresses(
            field + ".public_addresses", proto.getPublicAddressesList());
    int port =
        ProtobufFieldConverter.number(field + ".public_port", proto.getPublicPort(), 0, 0xffff);
    return ProtobufFieldConverter.checked(
        field,
        () ->
            new MemberClusterProfile.Connector(
                proto.getName(),
                key,
                new IkeKey(ProtobufFieldConverter.bytes(proto.getIkeKey())),
                proto.getOffset(),
                addresses,
                port));
  }

  static ExportedServiceProto export(ExportedService export) {
    return ExportedServiceProto.newBuilder().setSpec(ServiceCodec.service(export.spec())).build();
  }

  static Payload export(ExportedServiceProto proto) throws MalformedRecordException {
    return new ExportedService(ServiceCodec.service(proto.getSpec()));
  }

  static ClusterRoutesProto routes(RemoteClusterRoutes routes) {
    var proto = ClusterRoutesProto.newBuilder();
    routes
        .clusters()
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
          ProtobufFieldConverter.name("routes.cluster", each.getCluster()),
          new RemoteClusterRoutes.Route(
              state,
              ProtobufFieldConverter.text("routes.connector", each.getConnector()),
              ProtobufFieldConverter.count("routes.since", each.getSince())));
    }
    return new RemoteClusterRoutes(routes);
  }
}
