// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpFamily;
import io.selvedge.model.LocalServicePods;
import io.selvedge.model.LocalServicePods.ReportedState;
import io.selvedge.model.PeerLatencies;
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
import io.selvedge.model.Subject;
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
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Encodes and decodes the record payloads for services, local pods and peer latencies. */
final class ServiceCodec {
  private static final int PORT_MAX = 0xffff;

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
            .addAllClusterIps(ProtobufFieldConverter.addresses(service.clusterIps()))
            .setAffinitySeconds(service.affinitySeconds())
            .setDistribution(service.distribution().toString())
            .setInternalLocal(options.internalLocal())
            .setExternalLocal(options.externalLocal())
            .setPublishNotReady(options.publishNotReady())
            .setExternalName(options.externalName())
            .setGlobal(options.global())
            .setOtherProxy(options.otherProxy())
            .addAllExternalIps(
                ProtobufFieldConverter.addresses(List.copyOf(exposure.externalIps())))
            .addAllLoadBalancerIps(
                ProtobufFieldConverter.addresses(List.copyOf(exposure.loadBalancerIps())))
            .addAllProxyIps(ProtobufFieldConverter.addresses(List.copyOf(exposure.proxyIps())))
            .addAllSourceRanges(ProtobufFieldConverter.cidrs(exposure.sourceRanges()))
            .setHealthCheckNodePort(exposure.healthCheckNodePort())
            .addAllSkipped(exposure.skipped())
            .addAllNotes(exposure.notes());
    service.ports().forEach(port -> proto.addPorts(port(port)));
    service.pods().forEach(pod -> proto.addPods(pod(pod)));
    options.selector().forEach((label, value) -> proto.addSelector(label).addSelector(value));
    options.topologyLevels().forEach(step -> proto.addTopologyLevels(step.toString()));
    if (options.export() != null) {
      proto.setExport(export(options.export()));
    }
    return proto.build();
  }

  static ServiceSpec service(ServiceSpecProto proto) throws MalformedRecordException {
    return new ServiceSpec(
        ProtobufFieldConverter.name("service.namespace", proto.getNamespace()),
        ProtobufFieldConverter.name("service.name", proto.getName()),
        ProtobufFieldConverter.addresses("service.cluster_ips", proto.getClusterIpsList()),
        ProtobufFieldConverter.set("service.ports", proto.getPortsList(), (_, one) -> port(one)),
        ProtobufFieldConverter.number(
            "service.affinity_seconds", proto.getAffinitySeconds(), 0, Integer.MAX_VALUE),
        // A distribution from a newer version falls back to EVEN.
        proto.getDistribution().equals("nearest")
            ? TrafficDistribution.NEAREST
            : TrafficDistribution.EVEN,
        ProtobufFieldConverter.set("service.pods", proto.getPodsList(), (_, one) -> pod(one)),
        options(proto));
  }

  private static Options options(ServiceSpecProto proto) throws MalformedRecordException {
    var selector =
        pairs(
            "service.selector",
            ProtobufFieldConverter.list(
                "service.selector", proto.getSelectorList(), ProtobufFieldConverter::text));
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
        ProtobufFieldConverter.text("service.external_name", proto.getExternalName()),
        proto.getGlobal(),
        proto.getOtherProxy(),
        exposure(proto),
        proto.hasExport() ? export(proto.getExport()) : null);
  }

  private static SortedMap<String, String> pairs(String field, List<String> texts)
      throws MalformedRecordException {
    if (texts.size() % 2 != 0) {
      throw new MalformedRecordException(field, "has no value for its last key");
    }
    var pairs = new TreeMap<String, String>();
    for (int i = 0; i < texts.size(); i += 2) {
      pairs.put(texts.get(i), texts.get(i + 1));
    }
    return pairs;
  }

  private static ClusterSetExportProto export(ServiceExportSettings export) {
    var proto =
        ClusterSetExportProto.newBuilder()
            .setCreatedAt(export.createdAt())
            .setInternalLocal(export.internalLocal())
            .setTrafficDistribution(export.trafficDistribution());
    export.labels().forEach((key, value) -> proto.addLabels(key).addLabels(value));
    export.annotations().forEach((key, value) -> proto.addAnnotations(key).addAnnotations(value));
    export
        .appProtocols()
        .forEach((port, value) -> proto.addAppProtocols(port).addAppProtocols(value));
    export.families().forEach(family -> proto.addFamilies(family.apiName()));
    return proto.build();
  }

  /** Decodes an export, ignoring the families and traffic distributions of a newer version. */
  private static ServiceExportSettings export(ClusterSetExportProto proto)
      throws MalformedRecordException {
    var distribution = proto.getTrafficDistribution();
    return new ServiceExportSettings(
        Math.min(
            ProtobufFieldConverter.count("service.export.created_at", proto.getCreatedAt()),
            ServiceExportSettings.MAX_CREATED_AT),
        pairs("service.export.labels", proto.getLabelsList()),
        pairs("service.export.annotations", proto.getAnnotationsList()),
        pairs("service.export.app_protocols", proto.getAppProtocolsList()),
        proto.getFamiliesList().stream()
            .flatMap(name -> Stream.ofNullable(IpFamily.named(name)))
            .toList(),
        proto.getInternalLocal(),
        ServiceExportSettings.TRAFFIC_DISTRIBUTIONS.contains(distribution) ? distribution : "");
  }

  private static ServiceExposure exposure(ServiceSpecProto proto) throws MalformedRecordException {
    return new ServiceExposure(
        ProtobufFieldConverter.set(
            "service.external_ips", proto.getExternalIpsList(), ProtobufFieldConverter::address),
        ProtobufFieldConverter.set(
            "service.load_balancer_ips",
            proto.getLoadBalancerIpsList(),
            ProtobufFieldConverter::address),
        ProtobufFieldConverter.set(
            "service.proxy_ips", proto.getProxyIpsList(), ProtobufFieldConverter::address),
        ProtobufFieldConverter.cidrs("service.source_ranges", proto.getSourceRangesList()),
        ProtobufFieldConverter.number(
            "service.health_check_node_port", proto.getHealthCheckNodePort(), 0, PORT_MAX),
        ProtobufFieldConverter.set(
            "service.skipped", proto.getSkippedList(), ProtobufFieldConverter::text),
        ProtobufFieldConverter.list(
            "service.notes", proto.getNotesList(), ProtobufFieldConverter::text));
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
        ProtobufFieldConverter.text("service.ports.name", proto.getName()),
        ProtobufFieldConverter.name("service.ports.protocol", proto.getProtocol()),
        ProtobufFieldConverter.number("service.ports.port", proto.getPort(), 1, PORT_MAX),
        ProtobufFieldConverter.number(
            "service.ports.target_port", proto.getTargetPort(), 1, PORT_MAX),
        ProtobufFieldConverter.number("service.ports.node_port", proto.getNodePort(), 0, PORT_MAX));
  }

  private static ServicePodProto pod(Pod pod) {
    var attributes = pod.attributes();
    var proto =
        ServicePodProto.newBuilder()
            .setNode(Objects.toString(pod.node(), ""))
            .setName(pod.name())
            .setAddress(
                ProtobufFieldConverter.string(
                    pod.address() == null ? Bytes.EMPTY : pod.address().bytes()))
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
          ProtobufFieldConverter.text("service.pods.targets.name", target.getName()),
          ProtobufFieldConverter.number(
              "service.pods.targets.target_port", target.getTargetPort(), 0, PORT_MAX));
    }
    var flags = new TreeSet<>(FLAGS);
    flags.removeIf(flag -> !proto.getFlagsList().contains(FLAGS.indexOf(flag)));
    return new Pod(
        proto.getNode().isEmpty()
            ? null
            : ProtobufFieldConverter.subject("service.pods.node", proto.getNode()),
        ProtobufFieldConverter.text("service.pods.name", proto.getName()),
        proto.getAddress().isEmpty()
            ? null
            : ProtobufFieldConverter.address("service.pods.address", proto.getAddress()),
        new PodAttributes(
            byNumber(CONDITIONS, proto.getCondition(), EndpointCondition.UNREADY),
            ProtobufFieldConverter.text("service.pods.zone", proto.getZone()),
            ProtobufFieldConverter.text("service.pods.hostname", proto.getHostname()),
            ProtobufFieldConverter.list(
                "service.pods.for_nodes", proto.getForNodesList(), ProtobufFieldConverter::text),
            ProtobufFieldConverter.list(
                "service.pods.for_zones", proto.getForZonesList(), ProtobufFieldConverter::text),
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
              .setAddress(ProtobufFieldConverter.string(entry.address().bytes()))
              .setClaim(CLAIMS.indexOf(entry.claim()))
              .setSince(entry.since())
              .setListed(entry.listed()));
    }
    return proto.build();
  }

  static LocalServicePods pods(LocalPodsProto proto) throws MalformedRecordException {
    return new LocalServicePods(
        ProtobufFieldConverter.set("pods.entries", proto.getEntriesList(), (_, one) -> entry(one)),
        proto.getDisconnected());
  }

  private static LocalServicePods.Entry entry(LocalPodProto proto) throws MalformedRecordException {
    return new LocalServicePods.Entry(
        ProtobufFieldConverter.name("pods.service", proto.getService()),
        ProtobufFieldConverter.name("pods.pod", proto.getPod()),
        ProtobufFieldConverter.address("pods.address", proto.getAddress()),
        byNumber(CLAIMS, proto.getClaim(), ReportedState.RUNNING),
        Math.min(ProtobufFieldConverter.count("pods.since", proto.getSince()), 1L << 40),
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
    ProtobufFieldConverter.number(
        "latencies.distances",
        proto.getDistancesCount(),
        proto.getPeersCount(),
        proto.getPeersCount());
    var distances = new TreeMap<Subject, Integer>();
    for (int i = 0; i < proto.getPeersCount(); i++) {
      distances.put(
          ProtobufFieldConverter.subject("latencies.peers", proto.getPeers(i)),
          ProtobufFieldConverter.number(
              "latencies.distances", proto.getDistances(i), 0, PeerLatencies.DISTANCE_MAX));
    }
    return new PeerLatencies(distances);
  }

  private static <T> T byNumber(List<T> all, int number, T fallback) {
    return number >= 0 && number < all.size() ? all.get(number) : fallback;
  }
}
