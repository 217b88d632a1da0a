// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.address;
import static io.selvedge.wire.ProtobufFieldConverter.addresses;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.cidr;
import static io.selvedge.wire.ProtobufFieldConverter.cidrs;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.optionalPort;
import static io.selvedge.wire.ProtobufFieldConverter.portNumber;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;
import static io.selvedge.wire.ProtobufFieldConverter.set;
import static io.selvedge.wire.ProtobufFieldConverter.subject;
import static io.selvedge.wire.ProtobufFieldConverter.text;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Bytes;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.ExportedService;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.NatMapping;
import io.selvedge.model.NodePods;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.TextFormatting;
import io.selvedge.wire.proto.ActiveConnectorsProto;
import io.selvedge.wire.proto.ApiServerProto;
import io.selvedge.wire.proto.ClusterAdmissionProto;
import io.selvedge.wire.proto.ClusterMembershipProto;
import io.selvedge.wire.proto.ClusterProfileProto;
import io.selvedge.wire.proto.ClusterRoutesProto;
import io.selvedge.wire.proto.CommunityProto;
import io.selvedge.wire.proto.ConnectorHostsProto;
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
          case Payload.Revocation revocation -> TrustRecordCodec.revocation(revocation);
          case Payload.TrustBundle bundle -> TrustRecordCodec.bundle(bundle);
          case Payload.Roster roster -> TrustRecordCodec.roster(roster);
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
          case ExportedEdge edge -> RemoteClusterEdgeRecordCodec.edge(edge);
          case RemoteEdgeTunnels tunnels -> RemoteClusterEdgeRecordCodec.tunnels(tunnels);
          case PolicySnapshotIndex index -> PolicyRecordCodec.index(index);
          case PolicySnapshotBucket bucket -> PolicyRecordCodec.bucket(bucket);
          case NodePods pods -> PolicyRecordCodec.nodePods(pods);
          case PodAddresses addresses -> PolicyRecordCodec.podAddresses(addresses);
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
      case 6 -> TrustRecordCodec.revocation(RevocationProto.parseFrom(bytes));
      case 7 -> TrustRecordCodec.bundle(TrustBundleProto.parseFrom(bytes));
      case 8 -> TrustRecordCodec.roster(RosterProto.parseFrom(bytes));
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
      case 22 -> PolicyRecordCodec.podAddresses(PodAddressesProto.parseFrom(bytes));
      case 23 -> RemoteClusterEdgeRecordCodec.tunnels(RemoteEdgeTunnelsProto.parseFrom(bytes));
      case 24 -> RemoteClusterEdgeRecordCodec.edge(ExportedEdgeProto.parseFrom(bytes));
      default -> null;
    };
  }

  private static FabricSettingsProto settings(Payload.FabricSettings settings) {
    var proto =
        FabricSettingsProto.newBuilder()
            .setCluster(settings.cluster())
            .addAllClusterCidrs(cidrs(settings.clusterCidrs()))
            .addAllServiceCidrs(cidrs(settings.serviceCidrs()))
            .setFabricCidr(cidr(settings.fabricCidr()))
            .setMtu(settings.mtu())
            .setConnectorUdpPort(settings.ports().udp())
            .setConnectorTcpPort(settings.ports().tcp())
            .setConnectorWorkers(settings.ports().workers())
            .setJoinOnTcpPort(settings.ports().join())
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
        .addAllCloudPods(cidrs(cloud.pods()));
    cloud
        .hosts()
        .forEach((node, gateway) -> proto.addAllCloudHosts(addresses(List.of(node, gateway))));
    cloud
        .apiServers()
        .forEach((address, port) ->
            proto.addApiServers(
                ApiServerProto.newBuilder().setAddress(byteString(address)).setPort(port)));
    settings
        .connectors()
        .forEach((node, addresses) ->
            proto.addConnectors(
                ConnectorProto.newBuilder()
                    .setSubject(node.toString())
                    .addAllPublicAddresses(addresses(addresses))));
    settings
        .ports()
        .hosts()
        .forEach((node, hosts) ->
            proto.addConnectorHosts(
                ConnectorHostsProto.newBuilder().setNode(node).addAllHosts(hosts)));
    return proto.build();
  }

  private static Payload settings(FabricSettingsProto proto) throws MalformedRecordException {
    var hosts = new TreeMap<String, List<String>>();
    for (var each : proto.getConnectorHostsList()) {
      if (!each.getHostsList().stream().allMatch(host -> host.matches("[-.\\w]{1,254}"))) {
        throw new MalformedRecordException("settings.connector_hosts", "has an invalid name");
      }
      hosts.put(each.getNode(), each.getHostsList());
    }
    return new Payload.FabricSettings(
        name("settings.cluster", proto.getCluster()),
        cidrs("settings.cluster_cidrs", proto.getClusterCidrsList()),
        cidrs("settings.service_cidrs", proto.getServiceCidrsList()),
        cidr("settings.fabric_cidr", proto.getFabricCidr()),
        connectors(proto.getConnectorsList()),
        number("settings.mtu", proto.getMtu(), MTU_MIN, 0xffff),
        cloud(proto),
        new ConnectorPorts(
            optionalPort("settings.connector_udp_port", proto.getConnectorUdpPort()),
            optionalPort("settings.connector_tcp_port", proto.getConnectorTcpPort()),
            proto.getConnectorWorkers(),
            proto.getJoinOnTcpPort(),
            hosts),
        dns(proto),
        proto.getRequirePostQuantum());
  }

  private static FabricDnsSettings dns(FabricSettingsProto proto) throws MalformedRecordException {
    var forwards = new TreeMap<String, List<String>>();
    proto.getDnsForwardsList().forEach(each -> forwards.put(each.getZone(), each.getServersList()));
    return checked(
        "settings.dns_forwards",
        () -> new FabricDnsSettings(forwards, proto.getKubeDnsNotRedirected()));
  }

  private static CloudPodNetworkSettings cloud(FabricSettingsProto proto)
      throws MalformedRecordException {
    var pairs = addresses("settings.cloud_hosts", proto.getCloudHostsList());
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
          address("settings.api_servers.address", server.getAddress()),
          portNumber("settings.api_servers.port", server.getPort()));
    }
    return new CloudPodNetworkSettings(
        cni, cidrs("settings.cloud_pods", proto.getCloudPodsList()), hosts, apiServers);
  }

  private static SortedMap<RecordSubjectId, List<IpAddress>> connectors(List<ConnectorProto> protos)
      throws MalformedRecordException {
    var connectors = new TreeMap<RecordSubjectId, List<IpAddress>>();
    for (var proto : protos) {
      var node = subject("settings.connectors.subject", proto.getSubject());
      var addresses =
          addresses("settings.connectors.public_addresses", proto.getPublicAddressesList());
      if (connectors.put(node, addresses) != null) {
        throw new MalformedRecordException("settings.connectors", "lists " + node + " twice");
      }
    }
    return connectors;
  }

  private static NodeGrantProto grant(Payload.NodeGrant grant) {
    return NodeGrantProto.newBuilder()
        .setName(grant.name())
        .addAllRoles(TextFormatting.of(grant.roles()))
        .setSite(grant.site())
        .setZone(grant.zone())
        .setRegion(grant.region())
        .setFabricAddress(byteString(grant.fabricAddress()))
        .addAllPodCidrs(cidrs(grant.podCidrs()))
        .addAllPublicAddresses(addresses(grant.publicAddresses()))
        .addAllCommunities(grant.communities())
        .addAllBackbone(TextFormatting.of(grant.backbone()))
        .setRecordKey(byteString(grant.recordKey()))
        .setIkeKey(byteString(grant.ikeKey()))
        .setPublicPort(grant.publicPort())
        .setCloudDenied(grant.access().denied())
        .addAllNodeAddresses(addresses(List.copyOf(grant.access().addresses())))
        .build();
  }

  private static Payload grant(NodeGrantProto proto) throws MalformedRecordException {
    return new Payload.NodeGrant(
        name("grant.name", proto.getName()),
        roles(proto.getRolesList()),
        text("grant.site", proto.getSite()),
        text("grant.zone", proto.getZone()),
        text("grant.region", proto.getRegion()),
        address("grant.fabric_address", proto.getFabricAddress()),
        cidrs("grant.pod_cidrs", proto.getPodCidrsList()),
        addresses("grant.public_addresses", proto.getPublicAddressesList()),
        set("grant.communities", proto.getCommunitiesList(), ProtobufFieldConverter::name),
        set("grant.backbone", proto.getBackboneList(), ProtobufFieldConverter::subject),
        recordKey("grant.record_key", proto.getRecordKey()),
        checked("grant.ike_key", () -> new IkeKey(bytes(proto.getIkeKey()))),
        new CloudToEdgeAccessSettings(
            proto.getCloudDenied(),
            set(
                "grant.node_addresses",
                proto.getNodeAddressesList(),
                ProtobufFieldConverter::address)),
        optionalPort("grant.public_port", proto.getPublicPort()));
  }

  /**
   * Decodes the roles of a node. Roles from newer versions are ignored, so that the known roles
   * still apply.
   */
  private static SortedSet<NodeRole> roles(List<String> names) {
    var roles = new TreeSet<NodeRole>();
    for (var role : NodeRole.values()) {
      if (names.contains(role.toString())) {
        roles.add(role);
      }
    }
    return roles;
  }

  private static CommunityProto community(Payload.Community community) {
    return CommunityProto.newBuilder()
        .setName(community.name())
        .addAllMembers(TextFormatting.of(community.members()))
        .setKeepConnected(community.keepConnected())
        .build();
  }

  private static Payload community(CommunityProto proto) throws MalformedRecordException {
    return new Payload.Community(
        name("community.name", proto.getName()),
        set("community.members", proto.getMembersList(), ProtobufFieldConverter::subject),
        proto.getKeepConnected());
  }

  private static EndpointProto endpoint(Payload.Endpoint endpoint) {
    return EndpointProto.newBuilder()
        .addAllAddresses(addresses(endpoint.addresses()))
        .setPort(endpoint.port())
        .setCapability(endpoint.capability())
        .build();
  }

  private static Payload endpoint(EndpointProto proto) throws MalformedRecordException {
    var addresses = addresses("endpoint.addresses", proto.getAddressesList());
    int port = portNumber("endpoint.port", proto.getPort());
    int capability = number("endpoint.capability", proto.getCapability(), 0, Integer.MAX_VALUE);
    return checked("endpoint.addresses", () -> new Payload.Endpoint(addresses, port, capability));
  }

  private static ObservationProto observation(Payload.ObservedNatEndpoint observation) {
    return ObservationProto.newBuilder()
        .setAddress(byteString(observation.address()))
        .setPort(observation.port())
        .setBehindNat(observation.behindNat())
        .build();
  }

  private static Payload observation(ObservationProto proto) throws MalformedRecordException {
    return new Payload.ObservedNatEndpoint(
        address("observation.address", proto.getAddress()),
        portNumber("observation.port", proto.getPort()),
        proto.getBehindNat());
  }

  private static ActiveConnectorsProto activeConnectors(ActiveConnectors activeConnectors) {
    return ActiveConnectorsProto.newBuilder()
        .addAllConnectors(TextFormatting.of(activeConnectors.connectors()))
        .build();
  }

  private static Payload activeConnectors(ActiveConnectorsProto proto)
      throws MalformedRecordException {
    var connectors =
        list("active.connectors", proto.getConnectorsList(), ProtobufFieldConverter::subject);
    return checked("active.connectors", () -> new ActiveConnectors(connectors));
  }

  static NatMappingProto mapping(NatMapping mapping) {
    return NatMappingProto.newBuilder()
        .setAddress(byteString(mapping.address()))
        .setPort(mapping.port())
        .setVaries(mapping.varies())
        .build();
  }

  static NatMapping mapping(NatMappingProto proto) throws MalformedRecordException {
    return new NatMapping(
        address("mapping.address", proto.getAddress()),
        portNumber("mapping.port", proto.getPort()),
        proto.getVaries());
  }
}
