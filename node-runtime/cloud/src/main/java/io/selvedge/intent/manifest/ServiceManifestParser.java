// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.EndpointCondition;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.model.ServiceSpec.Port;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.model.ServiceSpec.TrafficDistribution;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Parses Kubernetes {@code Service}, {@code EndpointSlice} and {@code ServiceCIDR} objects. Fields
 * that are irrelevant to the fabric are ignored, so the output of {@code kubectl get -o yaml} is a
 * valid manifest.
 */
final class ServiceManifestParser {
  /** The label that links an EndpointSlice to its Service. */
  private static final String SERVICE_NAME = "kubernetes.io/service-name";

  private static final String HEADLESS = "None";
  private static final Set<String> PROTOCOLS = Set.of("TCP", "UDP", "SCTP");

  /**
   * The Service annotation that routes traffic to the nearest pods. Its value lists the topology
   * levels to try.
   */
  static final String NEAREST = "selvedge.io/nearest";

  /** FabEdge's label for a Service that has DNS names in the {@code global} zone. */
  static final String GLOBAL = "fabedge.io/global-service";

  private static final String TOPOLOGY_MODE = "service.kubernetes.io/topology-mode";

  /** The label of a Service that a proxy other than the default proxy serves. */
  private static final String PROXY_NAME = "service.kubernetes.io/service-proxy-name";

  /** A label that also makes kube-proxy skip a Service, even if it has a cluster IP. */
  private static final String HEADLESS_LABEL = "service.kubernetes.io/headless";

  private static final int DEFAULT_AFFINITY_SECONDS = 10_800;
  private static final int AFFINITY_SECONDS_MAX = 86_400;
  static final int PORT_MAX = 0xffff;

  private ServiceManifestParser() {}

  static DeclaredManifestObject cidrs(YamlField document) throws ManifestException {
    var name = document.get("metadata", "metadata: { name: ... }").get("name", "name: ...");
    var cidrs =
        document
            .get("spec", "spec: { cidrs: [10.96.0.0/16] }")
            .get("cidrs", "cidrs: [10.96.0.0/16]");
    return new DeclaredManifestObject.OfServiceCidr(
        ManifestValueParser.name(name),
        name.location(),
        ManifestValueParser.cidrs(cidrs),
        document.usedManifest());
  }

  static DeclaredManifestObject service(YamlField document, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var metadata = document.get("metadata", "metadata: { namespace: shop, name: till }");
    var name = metadata.get("name", "name: till");
    var spec = document.get("spec", "spec: { clusterIP: 10.96.0.5, ports: [{ port: 80 }] }");
    var ports = new TreeSet<Port>();
    for (var port : spec.items("ports")) {
      var node = port.find("nodePort");
      if (node != null && spec.text("type").equals("ClusterIP")) {
        throw node.fault(
            "is not allowed for a Service of type ClusterIP",
            "set type: NodePort, or remove the field");
      }
      ports.add(port(port));
    }
    var addresses = clusterIps(spec);
    var nearness = nearness(metadata);
    if (nearness.isEmpty()) {
      nearness = ServiceTopologyAnnotationParser.levels(metadata, onIgnored);
    }
    UnsupportedServiceFields.checkService(spec.unrecorded(), onIgnored);
    var labels = metadata.stringMap("labels");
    var selector = new TreeMap<String, String>();
    spec.texts("selector").forEach((label, value) -> selector.put(label, value.value()));
    var options =
        new ServiceSpec.Options(
            selector,
            nearness,
            isLocal(spec, "internalTrafficPolicy"),
            isLocal(spec, "externalTrafficPolicy"),
            spec.flag("publishNotReadyAddresses", false),
            spec.text("type").equals("ExternalName")
                ? spec.get("externalName", "externalName: db.example.org").text()
                : "",
            isGlobal(metadata, onIgnored),
            labels.find(PROXY_NAME) != null
                || (labels.find(HEADLESS_LABEL) != null && !addresses.isEmpty()),
            ServiceExposureParser.read(document, metadata, spec, onIgnored),
            null);
    return new DeclaredManifestObject.OfService(
        new ServiceSpec(
            UnvalidatedManifestObject.namespace(metadata),
            ManifestValueParser.name(name),
            addresses.stream().map(ValueWithLocation::value).toList(),
            ports,
            affinitySeconds(spec),
            nearness.isEmpty() ? TrafficDistribution.EVEN : TrafficDistribution.NEAREST,
            new TreeSet<>(),
            options),
        name.location(),
        addresses,
        // The Kubernetes API specifies that unknown values are ignored.
        switch (hasAutomaticHints(metadata) ? "" : spec.text("trafficDistribution")) {
          case "PreferSameNode" -> TopologyLevel.NODE;
          case "PreferSameZone", "PreferClose" -> TopologyLevel.ZONE;
          default -> TopologyLevel.ALL;
        },
        ServiceExportParser.exportable(spec, addresses.isEmpty()),
        document.usedManifest());
  }

  /**
   * Returns whether the Service asks the EndpointSlice controller for topology hints, which takes
   * precedence over {@code trafficDistribution}.
   */
  private static boolean hasAutomaticHints(YamlField metadata) throws ManifestException {
    var annotations = metadata.section("annotations");

    var legacy = annotations.text("service.kubernetes.io/topology-aware-hints");
    return (legacy.isEmpty() ? annotations.text(TOPOLOGY_MODE) : legacy).equalsIgnoreCase("auto");
  }

  private static boolean isGlobal(YamlField metadata, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var labels = metadata.section("labels");
    var label = labels.find(GLOBAL);
    if (label != null && !List.of("true", "false").contains(label.text())) {
      onIgnored.accept(
          label.warning(
              "has no effect, because its value is not 'true'",
              "set the value to \"true\", or remove the label"));
    }
    return labels.text(GLOBAL).equals("true");
  }

  private static List<TopologyLevel> nearness(YamlField metadata) throws ManifestException {
    var field = metadata.section("annotations").find(NEAREST);
    var steps = new ArrayList<TopologyLevel>();
    if (field != null) {
      for (var level :
          Stream.of(field.text().split(",", -1)).filter(each -> !each.isBlank()).toList()) {
        steps.add(
            Stream.of(TopologyLevel.values())
                .filter(step -> step.toString().equals(level.strip()) && !steps.contains(step))
                .findFirst()
                .orElseThrow(() ->
                    field.fault(
                        "'%s' is not a topology level, or is listed twice".formatted(level.strip()),
                        "use node,site,zone,region,all or a subset of these")));
      }
    }
    return steps;
  }

  private static boolean isLocal(YamlField spec, String policy) throws ManifestException {
    return switch (spec.text(policy)) {
      case "", "Cluster" -> false;
      case "Local" -> true;
      default ->
          throw spec.get(policy, "").fault("is not a valid traffic policy", "use Cluster or Local");
    };
  }

  /** Returns the cluster IPs of a Service. Headless and ExternalName Services have none. */
  private static List<ValueWithLocation<IpAddress>> clusterIps(YamlField spec)
      throws ManifestException {
    if (spec.text("type").equals("ExternalName")) {
      return List.of();
    }
    var several = spec.items("clusterIPs");
    var all =
        several.isEmpty()
            ? List.of(spec.get("clusterIP", "clusterIP: 10.96.0.5, or None"))
            : several;
    var addresses = new ArrayList<ValueWithLocation<IpAddress>>();
    for (var field : all) {
      if (field.text().equals(HEADLESS)) {
        continue;
      }
      var address = ManifestValueParser.address(field.locatedText());
      if (addresses.stream().anyMatch(other -> other.value().hasFamilyOf(address))) {
        throw field.fault(
            "is a second address of the same IP family",
            "specify at most one IPv4 and one IPv6 address");
      }
      addresses.add(new ValueWithLocation<>(address, field.location()));
    }
    return addresses;
  }

  private static Port port(YamlField item) throws ManifestException {
    var protocol = item.text("protocol");
    if (!protocol.isEmpty() && !PROTOCOLS.contains(protocol)) {
      throw item.fault(
          "'%s' is not a supported protocol".formatted(protocol), "use TCP, UDP or SCTP");
    }
    int port = number(item.get("port", "port: 80"), PORT_MAX);
    var target = item.find("targetPort");
    var node = item.find("nodePort");
    return new Port(
        item.text("name"),
        protocol.isEmpty() ? "TCP" : protocol,
        port,
        target == null || target.isText() ? port : number(target, PORT_MAX),
        node == null ? 0 : number(node, PORT_MAX));
  }

  private static int affinitySeconds(YamlField spec) throws ManifestException {
    var affinity = spec.find("sessionAffinity");
    if (affinity == null || affinity.text().equals("None")) {
      return 0;
    }
    if (!affinity.text().equals("ClientIP")) {
      throw affinity.fault("is not a valid session affinity", "use ClientIP or None");
    }
    var seconds = spec.section("sessionAffinityConfig").section("clientIP").find("timeoutSeconds");
    return seconds == null ? DEFAULT_AFFINITY_SECONDS : number(seconds, AFFINITY_SECONDS_MAX);
  }

  /**
   * Parses an EndpointSlice, including the pods that it lists as not ready. Kubernetes marks pods
   * as not ready when their node loses contact with the API server, although they may still work.
   * Such pods remain in use while their node can be reached.
   */
  static DeclaredManifestObject endpoints(YamlField document) throws ManifestException {
    var metadata = document.get("metadata", "metadata: { namespace: shop, name: till-1 }");
    var name = metadata.get("name", "name: till-1");
    var namespace = UnvalidatedManifestObject.namespace(metadata);
    var service = metadata.section("labels").text(SERVICE_NAME);
    return new DeclaredManifestObject.OfEndpointSlice(
        namespace + "/" + ManifestValueParser.name(name),
        name.location(),
        namespace + "/" + service,
        targets(document),
        pods(document, namespace),
        document.usedManifest());
  }

  private static SortedMap<String, Integer> targets(YamlField document) throws ManifestException {
    var targets = new TreeMap<String, Integer>();
    for (var item : document.items("ports")) {
      var port = item.find("port");
      if (port != null) {
        targets.put(item.text("name"), number(port, PORT_MAX));
      }
    }
    return targets;
  }

  private static SortedMap<String, SortedSet<Pod>> pods(YamlField document, String namespace)
      throws ManifestException {
    var pods = new TreeMap<String, SortedSet<Pod>>();
    for (var endpoint : document.items("endpoints")) {
      if (document.text("addressType").equals("FQDN")) {
        // An endpoint without a name and an address lets nodes explain the missing backend.
        pods.put(
            "", new TreeSet<>(List.of(new Pod(null, "", null, ServiceSpec.PodAttributes.DEFAULT))));
        break;
      }
      var target = endpoint.section("targetRef");
      // Nodes look for a named pod in the Service's namespace, so a pod of another namespace
      // is known only by its address.
      var name =
          target.text("kind").equals("Pod")
                  && List.of("", namespace).contains(target.text("namespace"))
              ? ManifestValueParser.name(target.get("name", "name: till-0"))
              : "";
      var node = endpoint.text("nodeName");
      // Use only the first address of an endpoint, because Kubernetes defines no meaning for
      // the others.
      var first =
          name.isEmpty() || node.isEmpty()
              ? endpoint.get("addresses", "addresses: [10.244.1.7]").items()
              : endpoint.items("addresses");
      var address = first.isEmpty() ? null : address(first.getFirst());
      pods.computeIfAbsent(node, _ -> new TreeSet<>())
          .add(new Pod(null, name, address, attributes(endpoint)));
    }
    return pods;
  }

  private static IpAddress address(YamlField field) throws ManifestException {
    var address = ManifestValueParser.address(field.locatedText());
    if (!address.isRoutable()) {
      throw field.fault(
          address + " is a loopback, link-local or similar address that other hosts cannot reach",
          "use the endpoint's routable address");
    }
    return address;
  }

  private static ServiceSpec.PodAttributes attributes(YamlField endpoint) throws ManifestException {
    var conditions = endpoint.section("conditions");
    var condition =
        conditions.flag("ready", true)
            ? EndpointCondition.READY
            : conditions.flag("serving", true) && conditions.flag("terminating", false)
                ? EndpointCondition.DRAINING
                : EndpointCondition.UNREADY;
    var hints = endpoint.section("hints");
    var flags = new TreeSet<ServiceSpec.EndpointFlag>();
    if (condition == EndpointCondition.UNREADY && conditions.flag("terminating", false)) {
      flags.add(ServiceSpec.EndpointFlag.TERMINATING);
    }
    return new ServiceSpec.PodAttributes(
        condition,
        endpoint.text("zone"),
        endpoint.text("hostname"),
        names(hints, "forNodes"),
        names(hints, "forZones"),
        new TreeMap<>(),
        flags);
  }

  private static List<String> names(YamlField hints, String kind) throws ManifestException {
    return hints.items(kind, hint -> hint.get("name", "name: a").text());
  }

  static int number(YamlField field, int max) throws ManifestException {
    int number = field.number();
    if (number < 1 || number > max) {
      throw field.fault(number + " is out of range", "use a number from 1 to " + max);
    }
    return number;
  }
}
