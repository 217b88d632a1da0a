// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.DeclaredManifestObject.Connector;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.Intent.PodPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses the custom resources of Selvedge and FabEdge: Fabric, Community, Cluster and Lab. Parsing
 * is strict, because an unknown field is usually a mistake by the author.
 */
final class CustomResourceParser {

  private static final Set<String> DOCUMENT_FIELDS =
      Set.of("apiVersion", "kind", "metadata", "spec", "status");
  private static final Set<String> METADATA_FIELDS =
      Set.of(
          "name",
          "uid",
          "labels",
          "annotations",
          "creationTimestamp",
          "finalizers",
          "generation",
          "managedFields",
          "ownerReferences",
          "resourceVersion",
          "selfLink");

  /** The minimum number of host bits in the CIDR from which nodes get their fabric addresses. */
  private static final int FABRIC_BITS_MIN = 8;

  private static final int IKE_PORT = 500;

  /** The limit with which the namespaces take at most half of a cluster's admission record. */
  private static final int MAX_EXPORT_NAMESPACES = 90;

  private CustomResourceParser() {}

  static DeclaredManifestObject community(YamlField document) throws ManifestException {
    var name = name(document);
    var spec = document.section("spec");
    var selection = selection(spec);
    var members = new ArrayList<ValueWithLocation<String>>();
    for (var member : spec.items("members")) {
      String text = member.text();
      int dot = text.indexOf('.');
      if (dot <= 0 || dot == text.length() - 1) {
        throw new ManifestException(
            member
                .location()
                .error("'" + text + "' is not in the form cluster.node", "")
                .withUnqualifiedMember(text.replace(".", "")));
      }
      members.add(new ValueWithLocation<>(text, member.location()));
    }
    if (!selection.splitBy().isEmpty() && (!members.isEmpty() || name.text().length() > 63)) {
      throw name.fault(
          "a Community with splitBy cannot list members, and its name must have at most 63"
              + " characters",
          "list the members in another Community, or shorten the name");
    }
    return new DeclaredManifestObject.OfCommunity(
        ManifestValueParser.name(name),
        name.location(),
        members,
        selection,
        spec.flag("keepConnected", false),
        document.usedManifest());
  }

  private static CommunityNodeSelector selection(YamlField spec) throws ManifestException {
    var selector =
        spec.allowOnly(Set.of("members", "nodeSelector", "splitBy", "keepConnected"))
            .find("nodeSelector");
    var splitBy = spec.find("splitBy");
    return selector == null && splitBy == null
        ? CommunityNodeSelector.NONE
        : new CommunityNodeSelector(
            LabelAndSelectorParser.selector(selector),
            splitBy == null ? "" : LabelAndSelectorParser.key(splitBy.locatedText()));
  }

  /**
   * Reads the members and the selection of an invalid Community; a Community that is being deleted
   * has none. Returns null if a misspelled field or a value of the wrong type hides the list, so
   * that a typing error does not disconnect all members.
   */
  static @Nullable RestrictionsFromInvalidManifest listedMembers(YamlField document) {
    var listed = new HashSet<String>();
    var selection = CommunityNodeSelector.NONE;
    try {
      if (document.get("metadata", "").find("deletionTimestamp") == null) {
        var spec = document.get("spec", "");
        for (var member : spec.items("members")) {
          if (member.isText()) {
            listed.add(member.text());
          }
        }
        try {
          selection = selection(spec);
        } catch (ManifestException _) {
          return spec.find("members") == null
              ? null
              : new RestrictionsFromInvalidManifest.ReducedMembers(listed, null);
        }
      }
    } catch (ManifestException _) {
      return null; // The caller already reports the first error of the Community.
    }
    return new RestrictionsFromInvalidManifest.ReducedMembers(listed, selection);
  }

  /**
   * Parses a Cluster, including one written by FabEdge. The token and the endpoints are not part of
   * the declaration, because they are results that a controller writes. Early versions of FabEdge
   * wrote {@code endPoints}.
   */
  static DeclaredManifestObject cluster(YamlField document) throws ManifestException {
    var name = name(document);
    var spec =
        document
            .section("spec")
            .allowOnly(
                Set.of(
                    "cidrs",
                    "exportNamespaces",
                    "translateCIDRs",
                    "token",
                    "endpoints",
                    "endPoints"));
    var cidrs = spec.find("cidrs");
    var limit = spec.find("exportNamespaces");
    var namespaces = new TreeSet<String>();
    if (limit != null) {
      if (limit.items().isEmpty() || limit.items().size() > MAX_EXPORT_NAMESPACES) {
        throw limit.fault(
            "must list from 1 to %d namespaces".formatted(MAX_EXPORT_NAMESPACES),
            "remove the field to allow all namespaces except kube-*, or list an unused namespace to"
                + " allow no exports");
      }
      for (var item : limit.items()) {
        namespaces.add(ManifestValueParser.dnsLabel(item, "namespace"));
      }
    }
    List<ValueWithLocation<Cidr>> podCidrs =
        cidrs == null ? List.of() : widest(ManifestValueParser.cidrs(cidrs));
    if (cidrs != null && podCidrs.size() > ClusterSetAdmission.MAX_POD_CIDRS) {
      throw cidrs.fault(
          "must list at most %d CIDRs".formatted(ClusterSetAdmission.MAX_POD_CIDRS),
          "list fewer, larger CIDRs");
    }
    return new DeclaredManifestObject.OfMemberCluster(
        ManifestValueParser.clusterName(name),
        name.location(),
        podCidrs,
        namespaces,
        spec.flag("translateCIDRs", false),
        document.usedManifest());
  }

  /** Returns the CIDRs that are not contained in another CIDR of the list. */
  private static List<ValueWithLocation<Cidr>> widest(List<ValueWithLocation<Cidr>> cidrs) {
    var widest = new ArrayList<ValueWithLocation<Cidr>>();
    cidrs.stream()
        .sorted(Comparator.comparing(ValueWithLocation::value))
        .filter(cidr -> widest.isEmpty() || !widest.getLast().value().contains(cidr.value()))
        .forEach(widest::add);
    return widest;
  }

  static DeclaredManifestObject fabric(
      YamlField document, boolean fromKubernetes, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var name = name(document);
    var spec =
        document
            .get("spec", "spec: { clusterCIDRs: [10.244.0.0/16], ... }")
            .allowOnly(
                Set.of(
                    "clusterCIDRs",
                    "serviceCIDRs",
                    "fabricCIDR",
                    "podPools",
                    "cloudCNI",
                    "nodeCIDRs",
                    "remoteCIDRs",
                    "translationPool",
                    "dns",
                    "networkPolicy",
                    "zone",
                    "region",
                    "revokeAfterOffline",
                    "workloads",
                    "connectorPort",
                    "connectorTCPPort",
                    "joinOnTCPPort",
                    "connectorWorkers",
                    "requirePostQuantum",
                    "connectors"));
    var workloads = spec.unrecorded().find("workloads");
    NodeSettingsParser.check(spec.unrecorded().section("workloads"));
    if (workloads != null && !fromKubernetes) {
      onIgnored.accept(
          workloads.warning(
              "is ignored, because the operator runs only if the authority reads from Kubernetes",
              "remove the field"));
    }
    var clusterCidrs = spec.get("clusterCIDRs", "clusterCIDRs: [10.244.0.0/16]");
    var serviceCidrs = spec.get("serviceCIDRs", "serviceCIDRs: [10.96.0.0/16]");
    String example = "connectors: [{ node: cloud1, publicAddresses: [203.0.113.2] }]";
    var connectorsField = spec.get("connectors", example);
    var connectors = new ArrayList<Connector>();
    var ports = ports(spec);
    for (var item : connectorsField.nonEmptyItems()) {
      var connector = connector(item, onIgnored);
      for (var other : connectors) {
        if ((ports.workers() || ports.tcp() != 0) && connector.sharesAddressWith(other)) {
          throw item.fault(
              ("shares a public address with %s, but all connectors"
                      + " use the same worker and TCP ports")
                  .formatted(other.node().value()),
              "give the connector its own address, or remove"
                  + " connectorWorkers and connectorTCPPort");
        }
      }
      connectors.add(connector);
    }
    clusterCidrs.nonEmptyItems();
    var pools = spec.items("podPools", CustomResourceParser::podPool);
    var remoteCidrs = RemoteClusterCidrParser.remoteCidrs(spec.find("remoteCIDRs"));
    var policies = spec.section("networkPolicy");
    return new DeclaredManifestObject.OfFabric(
        ManifestValueParser.clusterName(name),
        name.location(),
        ManifestValueParser.cidrs(clusterCidrs),
        ManifestValueParser.cidrs(serviceCidrs),
        pools,
        fabricCidr(spec.find("fabricCIDR")),
        connectors,
        cni(spec.find("cloudCNI")),
        nodeCidrs(spec.find("nodeCIDRs")),
        remoteCidrs,
        RemoteClusterCidrParser.translationPool(spec.find("translationPool"), remoteCidrs),
        ports,
        FabricDnsParser.parse(spec.find("dns")),
        spec.flag("requirePostQuantum", false),
        topology(spec.find("zone")),
        topology(spec.find("region")),
        offlineLimit(spec.find("revokeAfterOffline")),
        policies.allowOnly(Set.of("enabled")).flag("enabled", true),
        fromKubernetes,
        document.usedManifest());
  }

  /** Accepts no minutes, because a user who means months by "6m" would lose nodes permanently. */
  private static Duration offlineLimit(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return Duration.ZERO;
    }
    var text = field.isText() ? field.text() : "";
    if (!text.matches("[1-9]\\d{0,3}[hd]")) {
      throw field.fault(
          "must be from 1 to 9999 hours or days",
          "use a value such as 72h or 30d, or omit the field");
    }
    long count = Long.parseLong(text.substring(0, text.length() - 1));
    return text.endsWith("h") ? Duration.ofHours(count) : Duration.ofDays(count);
  }

  private static String topology(@Nullable YamlField field) throws ManifestException {
    return field == null ? "" : ManifestValueParser.labelValue(field.locatedText());
  }

  private static ConnectorPorts ports(YamlField spec) throws ManifestException {
    int udp = port(spec.find("connectorPort"));
    int tcp = port(spec.find("connectorTCPPort"));
    boolean join = spec.flag("joinOnTCPPort", false);
    if (join && tcp == 0) {
      throw spec.get("joinOnTCPPort", "").fault("needs a TCP port", "set spec.connectorTCPPort");
    }
    return new ConnectorPorts(
        udp == IKE_PORT ? 0 : udp,
        tcp,
        spec.flag("connectorWorkers", false),
        join,
        new TreeMap<>());
  }

  private static int port(@Nullable YamlField field) throws ManifestException {
    int port = field == null ? 0 : field.number();
    if (field != null && (port < 1 || port > 65_535)) {
      throw field.fault(
          port + " is not a valid port", "use a port from 1 to 65535, or omit the field");
    }
    return port;
  }

  private static Cni cni(@Nullable YamlField field) throws ManifestException {
    if (field == null) {
      return Cni.SELVEDGE;
    }
    return switch (field.text()) {
      case "flannel" -> Cni.FLANNEL;
      case "calico" -> Cni.CALICO;
      default ->
          throw field.fault(
              "'%s' is not a supported CNI".formatted(field.text()),
              "use flannel (also for k3s) or calico");
    };
  }

  private static DeclaredManifestObject.NodeCidrs nodeCidrs(@Nullable YamlField field)
      throws ManifestException {
    if (field == null) {
      return DeclaredManifestObject.NodeCidrs.NONE;
    }
    var cloud = field.allowOnly(Set.of("cloud", "edges")).get("cloud", "cloud: [10.0.0.0/24]");
    cloud.nonEmptyItems();
    var edges = field.find("edges");
    return new DeclaredManifestObject.NodeCidrs(
        ranges(cloud), edges == null ? List.of() : ranges(edges));
  }

  private static List<Cidr> ranges(YamlField list) throws ManifestException {
    return ManifestValueParser.cidrs(list).stream().map(ValueWithLocation::value).toList();
  }

  static DeclaredManifestObject lab(YamlField document) throws ManifestException {
    var name = document.get("metadata", "metadata: { name: demo }").get("name", "name: demo");
    return new DeclaredManifestObject.OfLab(name.text(), name.location());
  }

  private static @Nullable ValueWithLocation<Cidr> fabricCidr(@Nullable YamlField field)
      throws ManifestException {
    if (field == null) {
      return null;
    }
    if (!field.isText() || field.text().contains(",")) {
      throw field.fault(
          "must be a single CIDR",
          "specify one IPv4 or IPv6 CIDR; a single fabric CIDR is enough"
              + " even if pods use both IPv4 and IPv6");
    }
    var cidr = ManifestValueParser.cidr(field);
    var range = cidr.value();
    if (range.base().bits() - range.length() < FABRIC_BITS_MIN || !range.base().isRoutable()) {
      throw field.fault(
          "'%s' cannot be used for the fabric addresses of nodes".formatted(range),
          "use an otherwise unused CIDR with at least 256 addresses, such"
              + " as 100.71.0.0/16 or fd71:5e1::/64");
    }
    return cidr;
  }

  private static ValueWithLocation<PodPool> podPool(YamlField item) throws ManifestException {
    item.allowOnly(Set.of("cidr", "maskSize"));
    var cidr = ManifestValueParser.cidr(item.get("cidr", "cidr: 10.244.128.0/17"));
    var maskSize = item.get("maskSize", "maskSize: 24");
    try {
      return new ValueWithLocation<>(new PodPool(cidr.value(), maskSize.number()), cidr.location());
    } catch (IllegalArgumentException invalid) {
      throw maskSize.fault(
          String.valueOf(invalid.getMessage()),
          "set it to the prefix length of each node's pod CIDR");
    }
  }

  private static Connector connector(YamlField item, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    item.allowOnly(Set.of("node", "publicAddresses", "drain"));
    var node = item.get("node", "node: cloud1");
    var name = new ValueWithLocation<>(ManifestValueParser.name(node), node.location());
    boolean drain = item.flag("drain", false);
    var list = item.find("publicAddresses");
    if (list == null) {
      return new Connector(name, List.of(), List.of(), 0, drain);
    }
    var texts = YamlField.readAll(list.nonEmptyItems(), YamlField::locatedText);
    var addresses = PublicAddresses.of(texts, onIgnored);
    if (addresses.isEmpty()) {
      throw list.fault("contains no usable address", "add at least one address");
    }
    return new Connector(name, addresses.addresses(), addresses.hosts(), addresses.port(), drain);
  }

  private static YamlField name(YamlField document) throws ManifestException {
    return document
        .allowOnly(DOCUMENT_FIELDS)
        .get("metadata", "metadata: { name: ... }")
        .allowOnly(METADATA_FIELDS)
        .get("name", "name: ...");
  }
}
