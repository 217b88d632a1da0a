// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.addresses;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.cidr;
import static io.selvedge.wire.ProtobufFieldConverter.cidrs;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.optionalPort;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;
import static io.selvedge.wire.ProtobufFieldConverter.set;
import static io.selvedge.wire.ProtobufFieldConverter.text;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IkeKey;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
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
        .setHostRoot(byteString(membership.hostRoot()))
        .setActive(membership.active())
        .setGeneration(membership.generation())
        .addAllRetainedCidrs(cidrs(membership.retainedCidrs()))
        .addAllAllowedCidrs(cidrs(membership.allowedCidrs()))
        .addAllNodeCidrs(cidrs(membership.nodeCidrs()))
        .build();
  }

  static Payload membership(ClusterMembershipProto proto) throws MalformedRecordException {
    return new ClusterSetMembership(
        name("membership.host", proto.getHost()),
        recordKey("membership.host_root", proto.getHostRoot()),
        proto.getActive(),
        cidrs("membership.retained_cidrs", proto.getRetainedCidrsList()),
        cidrs("membership.allowed_cidrs", proto.getAllowedCidrsList()),
        cidrs("membership.node_cidrs", proto.getNodeCidrsList()),
        proto.getGeneration());
  }

  static ClusterAdmissionProto admission(ClusterSetAdmission admission) {
    var proto =
        ClusterAdmissionProto.newBuilder()
            .setName(admission.name())
            .setRoot(byteString(admission.root()))
            .addAllPodCidrs(cidrs(admission.podCidrs()))
            .addAllReservedCidrs(cidrs(admission.reservedCidrs()))
            .addAllRetainedCidrs(cidrs(admission.retainedCidrs()))
            .setControlCidr(cidr(admission.controlCidr()))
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
    var root = recordKey("admission.root", proto.getRoot());
    var pods = cidrs("admission.pod_cidrs", proto.getPodCidrsList());
    var reserved = cidrs("admission.reserved_cidrs", proto.getReservedCidrsList());
    var retained = cidrs("admission.retained_cidrs", proto.getRetainedCidrsList());
    var control = cidr("admission.control_cidr", proto.getControlCidr());
    var namespaces =
        set(
            "admission.export_namespaces",
            proto.getExportNamespacesList(),
            ProtobufFieldConverter::name);
    var communities = new TreeMap<String, SortedSet<String>>();
    for (var each : proto.getCommunitiesList()) {
      communities.put(
          name("admission.communities.name", each.getName()),
          set(
              "admission.communities.members",
              each.getMembersList(),
              ProtobufFieldConverter::name));
    }
    var own = pairs("admission.translated_pod_cidrs", proto.getTranslatedPodCidrsList());
    var aliases = pairs("admission.aliases", proto.getAliasesList());
    return checked(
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
                new ClusterCidrTranslation(own, aliases)));
  }

  private static List<PrefixPairProto> pairs(SortedMap<Cidr, Cidr> exposedByLocal) {
    return exposedByLocal.entrySet().stream()
        .map(pair ->
            PrefixPairProto.newBuilder()
                .setLocal(cidr(pair.getKey()))
                .setExposed(cidr(pair.getValue()))
                .build())
        .toList();
  }

  private static SortedMap<Cidr, Cidr> pairs(String field, List<PrefixPairProto> protos)
      throws MalformedRecordException {
    var exposedByLocal = new TreeMap<Cidr, Cidr>();
    for (var pair : protos) {
      exposedByLocal.put(
          cidr(field + ".local", pair.getLocal()), cidr(field + ".exposed", pair.getExposed()));
    }
    return exposedByLocal;
  }

  static ClusterProfileProto profile(MemberClusterProfile profile) {
    var proto =
        ClusterProfileProto.newBuilder()
            .setZone(profile.zone())
            .setRegion(profile.region())
            .addAllTrust(profile.trust().stream().map(ProtobufFieldConverter::byteString).toList())
            .setLeft(profile.left());
    for (var each : profile.connectors()) {
      proto.addConnectors(
          ClusterConnectorProto.newBuilder()
              .setName(each.name())
              .setRecordKey(byteString(each.recordKey()))
              .setIkeKey(byteString(each.ikeKey()))
              .setOffset(each.offset())
              .addAllPublicAddresses(addresses(each.publicAddresses()))
              .setPublicPort(each.publicPort()));
    }
    profile
        .members()
        .forEach((name, cidrs) ->
            proto.addMembers(
                ClusterMemberProto.newBuilder().setName(name).addAllPodCidrs(cidrs(cidrs))));
    return proto.build();
  }

  static Payload profile(ClusterProfileProto proto) throws MalformedRecordException {
    var zone = text("profile.zone", proto.getZone());
    var region = text("profile.region", proto.getRegion());
    var trust = proto.getTrustList().stream().map(ProtobufFieldConverter::bytes).toList();
    var connectors =
        list("profile.connectors", proto.getConnectorsList(), ClusterSetCodec::connector);
    var members = new TreeMap<String, SortedSet<Cidr>>();
    for (var each : proto.getMembersList()) {
      members.put(
          name("profile.members.name", each.getName()),
          cidrs("profile.members.pod_cidrs", each.getPodCidrsList()));
    }
    return checked(
        "profile",
        () -> new MemberClusterProfile(zone, region, trust, connectors, members, proto.getLeft()));
  }

  private static MemberClusterProfile.Connector connector(String field, ClusterConnectorProto proto)
      throws MalformedRecordException {
    var key = recordKey(field + ".record_key", proto.getRecordKey());
    var addresses = addresses(field + ".public_addresses", proto.getPublicAddressesList());
    int port = optionalPort(field + ".public_port", proto.getPublicPort());
    return checked(
        field,
        () ->
            new MemberClusterProfile.Connector(
                proto.getName(),
                key,
                new IkeKey(bytes(proto.getIkeKey())),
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
          name("routes.cluster", each.getCluster()),
          new RemoteClusterRoutes.Route(
              state,
              text("routes.connector", each.getConnector()),
              count("routes.since", each.getSince())));
    }
    return new RemoteClusterRoutes(routes);
  }
}
