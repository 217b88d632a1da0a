// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Bytes;
import io.selvedge.model.CloudNetwork;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.CloudToEdgeAccess;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.FabricDns;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NatMapping;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.Role;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import io.selvedge.model.Texts;
import io.selvedge.wire.proto.ActiveConnectorsProto;
import io.selvedge.wire.proto.ApiServerProto;
import io.selvedge.wire.proto.ClusterAdmissionProto;
import io.selvedge.wire.proto.ClusterMembershipProto;
import io.selvedge.wire.proto.ClusterProfileProto;
import io.selvedge.wire.proto.ClusterRoutesProto;
import io.selvedge.wire.proto.CommunityProto;
import io.selvedge.wire.proto.ConnectorProto;
import io.selvedge.wire.proto.DnsForwardProto;
import io.selvedge.wire.proto.EndpointProto;
import io.selvedge.wire.proto.ExportedEdgeProto;
import io.selvedge.wire.proto.ExportedServiceProto;
import io.selvedge.wire.proto.FabricSettingsProto;
import io.selvedge.wire.proto.LocalPodsProto;
import io.selvedge.wire.proto.NatMappingProto;
import io.selvedge.wire.proto.NodeGrantProto;
import io.selvedge.wire.proto.NodePodsProto;
import io.selvedge.wire.proto.ObservationProto;
import io.selvedge.wire.proto.PeerLatenciesProto;
import io.selvedge.wire.proto.PodAddressesProto;
import io.selvedge.wire.proto.PolicyBucketProto;
import io.selvedge.wire.proto.PolicyIndexProto;
import io.selvedge.wire.proto.RemoteEdgeTunnelsProto;
import io.selvedge.wire.proto.RevocationProto;
import io.selvedge.wire.proto.RosterProto;
import io.selvedge.wire.proto.ServiceSpecProto;
import io.selvedge.wire.proto.TrustBundleProto;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes record payloads, validating each field. */
final class PayloadCodec {
  /** The datagram size that every IPv4 host must accept (RFC 791). */
  private static final int MTU_MIN = 576;

  private PayloadCodec() {}

  static Bytes encode(Payload payload) {
    MessageLite proto =
        switch (payload) {
          case Payload.FabricSettings settings -> settings(settings);
          case Payload.NodeGrant grant -> grant(grant);
          case Payload.Community community -> community(community);
          case Payload.Endpoint endpoint -> endpoint(endpoint);
          case Payload.ObservedNatEndpoint observation -> observation(observation);
          case Payload.Revocation revocation -> TrustCodec.revocation(revocation);
          case Payload.TrustBundle bundle -> TrustCodec.bundle(bundle);
          case Payload.Roster roster -> TrustCodec.roster(roster);
          case ServiceSpec service -> ServiceCodec.service(service);
          case LocalServicePods pods -> ServiceCodec.pods(pods);
          case PeerLatencies latencies -> ServiceCodec.latencies(latencies);
          case ActiveConnectors activeConnectors -> activeConnectors(activeConnectors);
          case NatMapping mapping -> mapping(mapping);
          case ClusterSetMembership membership -> ClusterSetCodec.membership(membership);
          case ClusterSetAdmission admission -> ClusterSetCodec.admission(admission);
          case MemberClusterProfile profile -> ClusterSetCodec.profile(profile);
          case ExportedService export -> ClusterSetCodec.export(export);
          case RemoteClusterRoutes routes -> ClusterSetCodec.routes(routes);
          case ExportedEdge edge -> RemoteEdgeCodec.edge(edge);
          case RemoteEdgeTunnels tunnels -> RemoteEdgeCodec.tunnels(tunnels);
          case PolicySnapshotIndex index -> PolicyRecordCodec.index(index);
          case PolicySnapshotBucket bucket -> PolicyRecordCodec.bucket(bucket);
          case NodePods pods -> PolicyRecordCodec.nodePods(pods);
          case PodAddresses addresses -> PolicyRecordCodec.addresses(addresses);
        };
    return Bytes.of(proto.toByteArray());
  }

  static @Nullable Payload decode(RecordType type, byte[] bytes)
      throws InvalidProtocolBufferException, MalformedRecordException {
    return switch (type.number()) {
      case 1 -> settings(FabricSettingsProto.parseFrom(bytes));
      case 2 -> grant(NodeGrantProto.parseFrom(bytes));
      case 3 -> community(CommunityProto.parseFrom(bytes));
      case 4 -> endpoint(EndpointProto.parseFrom(bytes));
      case 5 -> observation(ObservationProto.parseFrom(bytes));
      case 6 -> TrustCodec.revocation(RevocationProto.parseFrom(bytes));
      case 7 -> TrustCodec.bundle(TrustBundleProto.parseFrom(bytes));
      case 8 -> TrustCodec.roster(RosterProto.parseFrom(bytes));
      case 9 -> ServiceCodec.service(ServiceSpecProto.parseFrom(bytes));
      case 10 -> ServiceCodec.pods(LocalPodsProto.parseFrom(bytes));
      case 11 -> ServiceCodec.latencies(PeerLatenciesProto.parseFrom(bytes));
      case 12 -> activeConnectors(ActiveConnectorsProto.parseFrom(bytes));
      case 13 -> mapping(NatMappingProto.parseFrom(bytes));
      case 14 -> ClusterSetCodec.membership(ClusterMembershipProto.parseFrom(bytes));
      case 15 -> ClusterSetCodec.admission(ClusterAdmissionProto.parseFrom(bytes));
      case 16 -> ClusterSetCodec.profile(ClusterProfileProto.parseFrom(bytes));
      case 17 -> ClusterSetCodec.export(ExportedServiceProto.parseFrom(bytes));
      case 18 -> ClusterSetCodec.routes(ClusterRoutesProto.parseFrom(bytes));
      case 19 -> PolicyRecordCodec.index(PolicyIndexProto.parseFrom(bytes));
      case 20 -> PolicyRecordCodec.bucket(PolicyBucketProto.parseFrom(bytes));
      case 21 -> PolicyRecordCodec.nodePods(NodePodsProto.parseFrom(bytes));
      case 22 -> PolicyRecordCodec.addresses(PodAddressesProto.parseFrom(bytes));
      case 23 -> RemoteEdgeCodec.tunnels(RemoteEdgeTunnelsProto.parseFrom(bytes));
      case 24 -> RemoteEdgeCodec.edge(ExportedEdgeProto.parseFrom(bytes));
      default -> null;
    };
  }

  private static FabricSettingsProto settings(Payload.FabricSettings settings) {
    var proto =
        FabricSettingsProto.newBuilder()
            .setCluster(settings.cluster())
            .addAllClusterCidrs(ProtobufFieldConverter.cidrs(settings.clusterCidrs()))
            .addAllServiceCidrs(ProtobufFieldConverter.cidrs(settings.serviceCidrs()))
            .setFabricCidr(ProtobufFieldConverter.cidr(settings.fabricCidr()))
            .setMtu(settings.mtu())
            .setConnectorUdpPort(settings.ports().udp())
            .setConnectorTcpPort(settings.ports().tcp())
            .setConnectorWorkers(settings.ports().workers())
            .setRequirePostQuantum(settings.requirePostQuantum())
            .setKubeDnsNotRedirected(settings.dns().kubeDnsNotRedirected());
    settings
        .dns()
        .forwards()
        .forEach((zone, servers) ->
            proto.addDnsForwards(
                DnsForwardProto.newBuilder().setZone(zone).addAllServers(servers)));
    var cloud = settings.cloud();
    proto
        .setCloudCni(cloud.cni() == Cni.SELVEDGE ? "" : cloud.cni().toString())
        .addAllCloudPods(ProtobufFieldConverter.cidrs(cloud.pods()));
    cloud
        .hosts()
        .forEach((node, gateway) ->
            proto.addAllCloudHosts(ProtobufFieldConverter.addresses(List.of(node, gateway))));
    cloud
        .apiServers()
        .forEach((address, port) ->
            proto.addApiServers(
                ApiServerProto.newBuilder()
                    .setAddress(ProtobufFieldConverter.string(address.bytes()))
                    .setPort(port)));
    settings
        .connectors()
        .forEach((node, addresses) ->
            proto.addConnectors(
                ConnectorProto.newBuilder()
                    .setSubject(node.toString())
                    .addAllPublicAddresses(ProtobufFieldConverter.addresses(addresses))));
    return proto.build();
  }

  private static Payload settings(FabricSettingsProto proto) throws MalformedRecordException {

    return new Payload.FabricSettings(
        ProtobufFieldConverter.name("settings.cluster", proto.getCluster()),
        ProtobufFieldConverter.cidrs("settings.cluster_cidrs", proto.getClusterCidrsList()),
        ProtobufFieldConverter.cidrs("settings.service_cidrs", proto.getServiceCidrsList()),
        ProtobufFieldConverter.cidr("settings.fabric_cidr", proto.getFabricCidr()),
        connectors(proto.getConnectorsList()),
        ProtobufFieldConverter.number("settings.mtu", proto.getMtu(), MTU_MIN, 0xffff),
        cloud(proto),
        new ConnectorPorts(
            ProtobufFieldConverter.number(
                "settings.connector_udp_port", proto.getConnectorUdpPort(), 0, 0xffff),
            ProtobufFieldConverter.number(
                "settings.connector_tcp_port", proto.getConnectorTcpPort(), 0, 0xffff),
            proto.getConnectorWorkers()),
        dns(proto),
        proto.getRequirePostQuantum());
  }

  private static FabricDns dns(FabricSettingsProto proto) throws MalformedRecordException {
    var forwards = new TreeMap<String, List<String>>();
    proto.getDnsForwardsList().forEach(each -> forwards.put(each.getZone(), each.getServersList()));
    return ProtobufFieldConverter.checked(
        "settings.dns_forwards", () -> new FabricDns(forwards, proto.getKubeDnsNotRedirected()));
  }

  private static CloudNetwork cloud(FabricSettingsProto proto) throws MalformedRecordException {
    var pairs = ProtobufFieldConverter.addresses("settings.cloud_hosts", proto.getCloudHostsList());
    var hosts = new TreeMap<IpAddress, IpAddress>();
    for (int i = 0; i < pairs.size(); i += 2) {
      if (i + 1 == pairs.size() || pairs.get(i).isV6() != pairs.get(i + 1).isV6()) {
        throw new MalformedRecordException(
            "settings.cloud_hosts", "has no gateway for " + pairs.get(i));
      }
      hosts.put(pairs.get(i), pairs.get(i + 1));
    }
    var cni =
        switch (proto.getCloudCni()) {
          case "" -> Cni.SELVEDGE;
          case "flannel" -> Cni.FLANNEL;
          // Treat an unknown CNI plugin from a newer version as Calico, because that mode
          // makes the fewest changes to the host.
          default -> Cni.CALICO;
        };
    var apiServers = new TreeMap<IpAddress, Integer>();
    for (var server : proto.getApiServersList()) {
      apiServers.put(
          ProtobufFieldConverter.address("settings.api_servers.address", server.getAddress()),
          ProtobufFieldConverter.number("settings.api_servers.port", server.getPort(), 1, 0xffff));
    }
    return new CloudNetwork(
        cni,
        ProtobufFieldConverter.cidrs("settings.cloud_pods", proto.getCloudPodsList()),
        hosts,
        apiServers);
  }

  private static SortedMap<Subject, List<IpAddress>> connectors(List<ConnectorProto> protos)
      throws MalformedRecordException {
    var connectors = new TreeMap<Subject, List<IpAddress>>();
    for (var proto : protos) {
      var node = ProtobufFieldConverter.subject("settings.connectors.subject", proto.getSubject());
      var addresses =
          ProtobufFieldConverter.addresses(
              "settings.connectors.public_addresses", proto.getPublicAddressesList());
      if (connectors.put(node, addresses) != null) {
        throw new MalformedRecordException("settings.connectors", "lists " + node + " twice");
      }
    }
    return connectors;
  }

  private static NodeGrantProto grant(Payload.NodeGrant grant) {
    return NodeGrantProto.newBuilder()
        .setName(grant.name())
        .addAllRoles(Texts.of(grant.roles()))
        .setSite(grant.site())
        .setZone(grant.zone())
        .setRegion(grant.region())
        .setFabricAddress(ProtobufFieldConverter.string(grant.fabricAddress().bytes()))
        .addAllPodCidrs(ProtobufFieldConverter.cidrs(grant.podCidrs()))
        .addAllPublicAddresses(ProtobufFieldConverter.addresses(grant.publicAddresses()))
        .addAllCommunities(grant.communities())
        .addAllBackbone(Texts.of(grant.backbone()))
        .setRecordKey(ProtobufFieldConverter.string(grant.recordKey().bytes()))
        .setIkeKey(ProtobufFieldConverter.string(grant.ikeKey().spki()))
        .setPublicPort(grant.publicPort())
        .setCloudDenied(grant.access().denied())
        .addAllNodeAddresses(
            ProtobufFieldConverter.addresses(List.copyOf(grant.access().addresses())))
        .build();
  }

  private static Payload grant(NodeGrantProto proto) throws MalformedRecordException {
    return new Payload.NodeGrant(
        ProtobufFieldConverter.name("grant.name", proto.getName()),
        roles(proto.getRolesList()),
        ProtobufFieldConverter.text("grant.site", proto.getSite()),
        ProtobufFieldConverter.text("grant.zone", proto.getZone()),
        ProtobufFieldConverter.text("grant.region", proto.getRegion()),
        ProtobufFieldConverter.address("grant.fabric_address", proto.getFabricAddress()),
        ProtobufFieldConverter.cidrs("grant.pod_cidrs", proto.getPodCidrsList()),
        ProtobufFieldConverter.addresses("grant.public_addresses", proto.getPublicAddressesList()),
        ProtobufFieldConverter.set(
            "grant.communities", proto.getCommunitiesList(), ProtobufFieldConverter::name),
        ProtobufFieldConverter.set(
            "grant.backbone", proto.getBackboneList(), ProtobufFieldConverter::subject),
        new RecordPublicKey(
            ProtobufFieldConverter.bytes("grant.record_key", proto.getRecordKey(), 32)),
        ProtobufFieldConverter.checked(
            "grant.ike_key", () -> new IkeKey(ProtobufFieldConverter.bytes(proto.getIkeKey()))),
        new CloudToEdgeAccess(
            proto.getCloudDenied(),
            ProtobufFieldConverter.set(
                "grant.node_addresses",
                proto.getNodeAddressesList(),
                ProtobufFieldConverter::address)),
        ProtobufFieldConverter.number("grant.public_port", proto.getPublicPort(), 0, 65_535));
  }

  /**
   * Decodes the roles of a node. Roles from newer versions are ignored, so that the known roles
   * still apply.
   */
  private static SortedSet<Role> roles(List<String> names) {
    var roles = new TreeSet<Role>();
    for (var role : Role.values()) {
      if (names.contains(role.toString())) {
        roles.add(role);
      }
    }
    return roles;
  }

  private static CommunityProto community(Payload.Community community) {
    return CommunityProto.newBuilder()
        .setName(community.name())
        .addAllMembers(Texts.of(community.members()))
        .build();
  }

  private static Payload community(CommunityProto proto) throws MalformedRecordException {
    return new Payload.Community(
        ProtobufFieldConverter.name("community.name", proto.getName()),
        ProtobufFieldConverter.set(
            "community.members", proto.getMembersList(), ProtobufFieldConverter::subject));
  }

  private static EndpointProto endpoint(Payload.Endpoint endpoint) {
    return EndpointProto.newBuilder()
        .addAllAddresses(ProtobufFieldConverter.addresses(endpoint.addresses()))
        .setPort(endpoint.port())
        .setCapability(endpoint.capability())
        .build();
  }

  private static Payload endpoint(EndpointProto proto) throws MalformedRecordException {
    var addresses =
        ProtobufFieldConverter.addresses("endpoint.addresses", proto.getAddressesList());
    int port = ProtobufFieldConverter.number("endpoint.port", proto.getPort(), 1, 0xffff);
    int capability =
        ProtobufFieldConverter.number(
            "endpoint.capability", proto.getCapability(), 0, Integer.MAX_VALUE);
    return ProtobufFieldConverter.checked(
        "endpoint.addresses", () -> new Payload.Endpoint(addresses, port, capability));
  }

  private static ObservationProto observation(Payload.ObservedNatEndpoint observation) {
    return ObservationProto.newBuilder()
        .setAddress(ProtobufFieldConverter.string(observation.address().bytes()))
        .setPort(observation.port())
        .setBehindNat(observation.behindNat())
        .build();
  }

  private static Payload observation(ObservationProto proto) throws MalformedRecordException {
    return new Payload.ObservedNatEndpoint(
        ProtobufFieldConverter.address("observation.address", proto.getAddress()),
        ProtobufFieldConverter.number("observation.port", proto.getPort(), 1, 0xffff),
        proto.getBehindNat());
  }

  private static ActiveConnectorsProto activeConnectors(ActiveConnectors activeConnectors) {
    return ActiveConnectorsProto.newBuilder()
        .addAllConnectors(Texts.of(activeConnectors.connectors()))
        .build();
  }

  private static Payload activeConnectors(ActiveConnectorsProto proto)
      throws MalformedRecordException {
    var connectors =
        ProtobufFieldConverter.list(
            "active.connectors", proto.getConnectorsList(), ProtobufFieldConverter::subject);
    return ProtobufFieldConverter.checked(
        "active.connectors", () -> new ActiveConnectors(connectors));
  }

  static NatMappingProto mapping(NatMapping mapping) {
    return NatMappingProto.newBuilder()
        .setAddress(ProtobufFieldConverter.string(mapping.address().bytes()))
        .setPort(mapping.port())
        .setVaries(mapping.varies())
        .build();
  }

  static NatMapping mapping(NatMappingProto proto) throws MalformedRecordException {
    return new NatMapping(
        ProtobufFieldConverter.address("mapping.address", proto.getAddress()),
        ProtobufFieldConverter.number("mapping.port", proto.getPort(), 1, 0xffff),
        proto.getVaries());
  }
}
