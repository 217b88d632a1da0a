// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.address;
import static io.selvedge.wire.ProtobufFieldConverter.addresses;
import static io.selvedge.wire.ProtobufFieldConverter.alternating;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.cidrs;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.optionalPort;
import static io.selvedge.wire.ProtobufFieldConverter.portNumber;
import static io.selvedge.wire.ProtobufFieldConverter.set;
import static io.selvedge.wire.ProtobufFieldConverter.stringMap;
import static io.selvedge.wire.ProtobufFieldConverter.subject;
import static io.selvedge.wire.ProtobufFieldConverter.text;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpFamily;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.LocalServicePods.ReportedState;
import io.selvedge.model.PeerLatencies;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceExportSettings;
import io.selvedge.model.ServiceExposure;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.Options;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.PodAttributes;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.model.ServiceSpec.TrafficDistribution;
import io.selvedge.wire.proto.ClusterSetExportProto;
import io.selvedge.wire.proto.LocalPodProto;
import io.selvedge.wire.proto.LocalPodsProto;
import io.selvedge.wire.proto.PeerLatenciesProto;
import io.selvedge.wire.proto.ServicePodProto;
import io.selvedge.wire.proto.ServicePortProto;
import io.selvedge.wire.proto.ServiceSpecProto;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Encodes and decodes the record payloads for services, local pods and peer latencies. */
final class ServiceCodec {

  /** The pod conditions, indexed by their numbers on the wire. */
  private static final List<EndpointCondition> CONDITIONS =
      List.of(EndpointCondition.READY, EndpointCondition.DRAINING, EndpointCondition.UNREADY);

  private static final List<EndpointFlag> FLAGS =
      List.of(
          EndpointFlag.TERMINATING,
          EndpointFlag.NODE_UNKNOWN,
          EndpointFlag.NODE_RETURNED,
          EndpointFlag.LAN_DEVICE);

  private static final List<ReportedState> CLAIMS =
      List.of(
          ReportedState.RUNNING, ReportedState.READY, ReportedState.UNREADY, ReportedState.GONE);

  private ServiceCodec() {}

  static ServiceSpecProto service(ServiceSpec service) {
    var options = service.options();
    var exposure = service.exposure();
    var proto =
        ServiceSpecProto.newBuilder()
            .setNamespace(service.namespace())
            .setName(service.name())
            .addAllClusterIps(addresses(service.clusterIps()))
            .setAffinitySeconds(service.affinitySeconds())
            .setDistribution(service.distribution().toString())
            .setInternalLocal(options.internalLocal())
            .setExternalLocal(options.externalLocal())
            .setPublishNotReady(options.publishNotReady())
            .setExternalName(options.externalName())
            .setGlobal(options.global())
            .setOtherProxy(options.otherProxy())
            .addAllExternalIps(addresses(List.copyOf(exposure.externalIps())))
            .addAllLoadBalancerIps(addresses(List.copyOf(exposure.loadBalancerIps())))
            .addAllProxyIps(addresses(List.copyOf(exposure.proxyIps())))
            .addAllSourceRanges(cidrs(exposure.sourceRanges()))
            .setHealthCheckNodePort(exposure.healthCheckNodePort())
            .addAllSelector(alternating(options.selector()))
            .addAllSkipped(exposure.skipped())
            .addAllNotes(exposure.notes());
    service.ports().forEach(port -> proto.addPorts(port(port)));
    service.pods().forEach(pod -> proto.addPods(pod(pod)));

    options.topologyLevels().forEach(step -> proto.addTopologyLevels(step.toString()));
    if (options.export() != null) {
      proto.setExport(export(options.export()));
    }
    return proto.build();
  }

  static ServiceSpec service(ServiceSpecProto proto) throws MalformedRecordException {
    return new ServiceSpec(
        name("service.namespace", proto.getNamespace()),
        name("service.name", proto.getName()),
        addresses("service.cluster_ips", proto.getClusterIpsList()),
        set("service.ports", proto.getPortsList(), (_, one) -> port(one)),
        number("service.affinity_seconds", proto.getAffinitySeconds(), 0, Integer.MAX_VALUE),
        // A distribution from a newer version falls back to EVEN.
        proto.getDistribution().equals("nearest")
            ? TrafficDistribution.NEAREST
            : TrafficDistribution.EVEN,
        set("service.pods", proto.getPodsList(), (_, one) -> pod(one)),
        options(proto));
  }

  private static Options options(ServiceSpecProto proto) throws MalformedRecordException {
    var selector =
        stringMap(
            "service.selector",
            list("service.selector", proto.getSelectorList(), ProtobufFieldConverter::text));
    var topologyLevels = new ArrayList<TopologyLevel>();
    for (var step : proto.getTopologyLevelsList()) {
      Stream.of(TopologyLevel.values())
          .filter(known -> known.toString().equals(step))
          .forEach(topologyLevels::add);
    }
    return new Options(
        selector,
        topologyLevels,
        proto.getInternalLocal(),
        proto.getExternalLocal(),
        proto.getPublishNotReady(),
        text("service.external_name", proto.getExternalName()),
        proto.getGlobal(),
        proto.getOtherProxy(),
        exposure(proto),
        proto.hasExport() ? export(proto.getExport()) : null);
  }

  private static ClusterSetExportProto export(ServiceExportSettings export) {
    return ClusterSetExportProto.newBuilder()
        .setCreatedAt(export.createdAt())
        .setInternalLocal(export.internalLocal())
        .setTrafficDistribution(export.trafficDistribution())
        .addAllLabels(alternating(export.labels()))
        .addAllAnnotations(alternating(export.annotations()))
        .addAllAppProtocols(alternating(export.appProtocols()))
        .addAllFamilies(export.families().stream().map(IpFamily::apiName).toList())
        .build();
  }

  /** Decodes an export, ignoring the families and traffic distributions of a newer version. */
  private static ServiceExportSettings export(ClusterSetExportProto proto)
      throws MalformedRecordException {
    var distribution = proto.getTrafficDistribution();
    return new ServiceExportSettings(
        Math.min(
            count("service.export.created_at", proto.getCreatedAt()),
            ServiceExportSettings.MAX_CREATED_AT),
        stringMap("service.export.labels", proto.getLabelsList()),
        stringMap("service.export.annotations", proto.getAnnotationsList()),
        stringMap("service.export.app_protocols", proto.getAppProtocolsList()),
        proto.getFamiliesList().stream()
            .flatMap(name -> Stream.ofNullable(IpFamily.named(name)))
            .toList(),
        proto.getInternalLocal(),
        ServiceExportSettings.TRAFFIC_DISTRIBUTIONS.contains(distribution) ? distribution : "");
  }

  private static ServiceExposure exposure(ServiceSpecProto proto) throws MalformedRecordException {
    return new ServiceExposure(
        set("service.external_ips", proto.getExternalIpsList(), ProtobufFieldConverter::address),
        set(
            "service.load_balancer_ips",
            proto.getLoadBalancerIpsList(),
            ProtobufFieldConverter::address),
        set("service.proxy_ips", proto.getProxyIpsList(), ProtobufFieldConverter::address),
        cidrs("service.source_ranges", proto.getSourceRangesList()),
        optionalPort("service.health_check_node_port", proto.getHealthCheckNodePort()),
        set("service.skipped", proto.getSkippedList(), ProtobufFieldConverter::text),
        list("service.notes", proto.getNotesList(), ProtobufFieldConverter::text));
  }

  private static ServicePortProto port(Port port) {
    return ServicePortProto.newBuilder()
        .setName(port.name())
        .setProtocol(port.protocol())
        .setPort(port.port())
        .setTargetPort(port.targetPort())
        .setNodePort(port.nodePort())
        .build();
  }

  private static Port port(ServicePortProto proto) throws MalformedRecordException {
    return new Port(
        text("service.ports.name", proto.getName()),
        name("service.ports.protocol", proto.getProtocol()),
        portNumber("service.ports.port", proto.getPort()),
        portNumber("service.ports.target_port", proto.getTargetPort()),
        optionalPort("service.ports.node_port", proto.getNodePort()));
  }

  private static ServicePodProto pod(Pod pod) {
    var attributes = pod.attributes();
    var proto =
        ServicePodProto.newBuilder()
            .setNode(Objects.toString(pod.node(), ""))
            .setName(pod.name())
            .setAddress(byteString(pod.address() == null ? Bytes.EMPTY : pod.address().bytes()))
            .setCondition(CONDITIONS.indexOf(attributes.condition()))
            .setZone(attributes.zone())
            .setHostname(attributes.hostname())
            .addAllForNodes(attributes.forNodes())
            .addAllForZones(attributes.forZones());
    attributes.flags().forEach(flag -> proto.addFlags(FLAGS.indexOf(flag)));
    attributes
        .targets()
        .forEach((name, port) ->
            proto.addTargets(ServicePortProto.newBuilder().setName(name).setTargetPort(port)));
    return proto.build();
  }

  private static Pod pod(ServicePodProto proto) throws MalformedRecordException {
    var targets = new TreeMap<String, Integer>();
    for (var target : proto.getTargetsList()) {
      targets.put(
          text("service.pods.targets.name", target.getName()),
          optionalPort("service.pods.targets.target_port", target.getTargetPort()));
    }
    var flags = new TreeSet<>(FLAGS);
    flags.removeIf(flag -> !proto.getFlagsList().contains(FLAGS.indexOf(flag)));
    return new Pod(
        proto.getNode().isEmpty() ? null : subject("service.pods.node", proto.getNode()),
        text("service.pods.name", proto.getName()),
        proto.getAddress().isEmpty() ? null : address("service.pods.address", proto.getAddress()),
        new PodAttributes(
            byNumber(CONDITIONS, proto.getCondition(), EndpointCondition.UNREADY),
            text("service.pods.zone", proto.getZone()),
            text("service.pods.hostname", proto.getHostname()),
            list("service.pods.for_nodes", proto.getForNodesList(), ProtobufFieldConverter::text),
            list("service.pods.for_zones", proto.getForZonesList(), ProtobufFieldConverter::text),
            targets,
            flags));
  }

  static LocalPodsProto pods(LocalServicePods pods) {
    var proto = LocalPodsProto.newBuilder().setDisconnected(pods.disconnected());
    for (var entry : pods.entries()) {
      proto.addEntries(
          LocalPodProto.newBuilder()
              .setService(entry.service())
              .setPod(entry.pod())
              .setAddress(byteString(entry.address()))
              .setClaim(CLAIMS.indexOf(entry.claim()))
              .setSince(entry.since())
              .setListed(entry.listed()));
    }
    return proto.build();
  }

  static LocalServicePods pods(LocalPodsProto proto) throws MalformedRecordException {
    return new LocalServicePods(
        set("pods.entries", proto.getEntriesList(), (_, one) -> entry(one)),
        proto.getDisconnected());
  }

  private static LocalServicePods.Entry entry(LocalPodProto proto) throws MalformedRecordException {
    return new LocalServicePods.Entry(
        name("pods.service", proto.getService()),
        name("pods.pod", proto.getPod()),
        address("pods.address", proto.getAddress()),
        byNumber(CLAIMS, proto.getClaim(), ReportedState.RUNNING),
        Math.min(count("pods.since", proto.getSince()), 1L << 40),
        proto.getListed());
  }

  static PeerLatenciesProto latencies(PeerLatencies latencies) {
    var proto = PeerLatenciesProto.newBuilder();
    latencies
        .distances()
        .forEach((peer, distance) -> proto.addPeers(peer.toString()).addDistances(distance));
    return proto.build();
  }

  static PeerLatencies latencies(PeerLatenciesProto proto) throws MalformedRecordException {
    number(
        "latencies.distances",
        proto.getDistancesCount(),
        proto.getPeersCount(),
        proto.getPeersCount());
    var distances = new TreeMap<RecordSubjectId, Integer>();
    for (int i = 0; i < proto.getPeersCount(); i++) {
      distances.put(
          subject("latencies.peers", proto.getPeers(i)),
          number("latencies.distances", proto.getDistances(i), 0, PeerLatencies.DISTANCE_MAX));
    }
    return new PeerLatencies(distances);
  }

  private static <T> T byNumber(List<T> all, int number, T fallback) {
    return number >= 0 && number < all.size() ? all.get(number) : fallback;
  }
}
