// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses a Kubernetes {@code v1 Node}. Fields that are irrelevant to the fabric are ignored, so the
 * output of {@code kubectl get node -o yaml} is a valid manifest.
 */
public final class NodeManifestParser {
  /** The prefix of the labels that Kubernetes uses for node roles. */
  private static final String ROLE_PREFIX = "node-role.kubernetes.io/";

  public static final String EDGE = ROLE_PREFIX + "edge";

  /**
   * The label that makes a cloud node run the authority without being a connector. It is needed
   * only if the cloud uses Flannel or Calico.
   */
  public static final String AUTHORITY = ROLE_PREFIX + "selvedge-authority";

  /**
   * The value of the connector label for a connector that is a cloud agent and does not run the
   * authority.
   */
  public static final String AS_AGENT = "agent";

  /**
   * The label that allows a cloud agent to join with a Kubernetes token. An unlabeled Node cannot
   * be assumed to be in the cloud, because an edge also has no labels when its kubelet first
   * registers.
   */
  public static final String CLOUD_AGENT = ROLE_PREFIX + "cloud-agent";

  private static final String VXLAN = "projectcalico.org/IPv4VXLANTunnelAddr";
  private static final String VXLAN_V6 = "projectcalico.org/IPv6VXLANTunnelAddr";
  private static final String IPIP = "projectcalico.org/IPv4IPIPTunnelAddr";
  private static final String INTERNAL = "InternalIP";
  public static final String SUBNETS = "fabedge.io/subnets";
  static final String PUBLIC_ADDRESSES = "fabedge.io/node-public-addresses";

  private NodeManifestParser() {}

  static DeclaredManifestObject read(YamlField document, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var metadata = document.get("metadata", "metadata: { name: edge1 }");
    var nameField = metadata.get("name", "name: edge1");
    String name = ManifestValueParser.name(nameField);
    var labels = metadata.stringMap("labels");
    var annotations = metadata.stringMap("annotations");
    var subnets = annotations.find(SUBNETS);
    var podCidrs =
        subnets == null
            ? podCidrs(document.section("spec"))
            : ManifestValueParser.listedCidrs(subnets);
    var publicAddresses = publicAddresses(annotations, onIgnored);
    var node =
        new NodeIntent(
            name,
            uid(metadata),
            roles(labels),
            label(labels, NodeIntent.SITE),
            label(labels, NodeIntent.ZONE),
            label(labels, NodeIntent.REGION),
            ValueWithLocation.values(podCidrs),
            publicAddresses.addresses(),
            new TreeSet<>(),
            new CloudToEdgeAccessSettings(
                isDenied(labels.find(CloudToEdgeAccessSettings.LABEL)),
                new TreeSet<>(internalAddresses(document.section("status")))),
            publicAddresses.port());
    var tunnels =
        Stream.of(VXLAN, IPIP, VXLAN_V6)
            .flatMap(key -> Stream.ofNullable(annotations.find(key)))
            .map(ValueWithLocation::value)
            .toList();
    boolean annotated = subnets != null && !podCidrs.isEmpty();
    var marks =
        new DeclaredManifestObject.CniMetadata(
            labels.find(AUTHORITY) != null,
            annotated,
            annotated
                ? List.copyOf(ValueWithLocation.values(podCidrs(document.section("spec"))))
                : List.of(),
            firstOfEachFamily(tunnels));
    return new DeclaredManifestObject.OfNode(
        node,
        nameField.location(),
        podCidrs,
        publicAddresses.hosts(),
        marks,
        isReadinessUnknown(document.section("status")),
        Map.copyOf(LabelAndSelectorParser.labels(metadata, "labels")),
        document.usedManifest());
  }

  private static boolean isReadinessUnknown(YamlField status) throws ManifestException {
    for (var item : status.items("conditions")) {
      if (item.text("type").equals("Ready")) {
        // In a hand-written manifest, an unquoted True or False is a YAML boolean.
        var value = item.find("status");
        return value != null && value.isText() && value.text().equals("Unknown");
      }
    }
    return false;
  }

  /**
   * Reads the readiness and the labels of an invalid Node. Labels that cannot be read grant no
   * access.
   */
  static RestrictionsFromInvalidManifest accessLabels(YamlField document) {
    try {
      var fields = document.get("metadata", "").section("labels").fields();
      var cloud = fields.get(CloudToEdgeAccessSettings.LABEL);
      return new RestrictionsFromInvalidManifest.NodeLabels(
          cloud != null && !(cloud.isText() && cloud.text().equals("true")),
          fields.containsKey(IntentAssembler.RELAY_LABEL),
          isReadinessUnknown(document.section("status")),
          validLabels(document.get("metadata", "")));
    } catch (ManifestException _) {
      return new RestrictionsFromInvalidManifest.NodeLabels(true, false, false, null);
    }
  }

  private static @Nullable Map<String, String> validLabels(YamlField metadata) {
    try {
      return LabelAndSelectorParser.labels(metadata, "labels");
    } catch (ManifestException _) {
      return null;
    }
  }

  /**
   * Returns whether the label denies access to the cloud. Any value other than {@code true} denies
   * access, because a user who sets the label probably intends a restriction.
   */
  private static boolean isDenied(@Nullable ValueWithLocation<String> label) {
    return label != null && !label.value().equals("true");
  }

  private static List<IpAddress> internalAddresses(YamlField status) throws ManifestException {
    var texts = new ArrayList<String>();
    for (var item : status.items("addresses")) {
      if (item.text("type").equals(INTERNAL)) {
        texts.add(item.text("address"));
      }
    }
    return firstOfEachFamily(texts);
  }

  private static List<IpAddress> firstOfEachFamily(List<String> texts) {
    var byFamily = new TreeMap<Boolean, IpAddress>();
    for (var text : texts) {
      try {
        var address = IpAddress.parse(text);
        byFamily.putIfAbsent(address.isV6(), address);
      } catch (IllegalArgumentException invalid) {
        // Other programs write these values, so an invalid one must not cause the node to
        // be rejected.
      }
    }
    return List.copyOf(byFamily.values());
  }

  private static String uid(YamlField metadata) throws ManifestException {
    var uid = metadata.find("uid");
    return uid == null ? "" : ManifestValueParser.labelValue(uid.locatedText());
  }

  private static SortedSet<NodeRole> roles(YamlField.ReadTrackingStringMap labels)
      throws ManifestException {
    boolean edge = labels.find(EDGE) != null;
    var connector = labels.find(IntentAssembler.CONNECTOR_LABEL);
    if (!edge && connector == null) {
      rejectMisspelledRole(labels.all());
    }
    var roles = new TreeSet<NodeRole>();
    boolean agent = connector != null && connector.value().equals(AS_AGENT);
    roles.add(edge ? NodeRole.EDGE : agent ? NodeRole.AGENT : NodeRole.CLOUD);
    if (edge && labels.find(IntentAssembler.RELAY_LABEL) != null) {
      roles.add(NodeRole.RELAY);
    }
    var spare = labels.find(Intent.SPARE_LABEL);
    if (edge && spare != null && spare.value().equals("true")) {
      roles.add(NodeRole.SPARE);
    }
    if (connector != null) {
      if (edge) {
        throw new ManifestException(
            connector,
            "conflicts with the label " + EDGE,
            "remove one of the two labels: a connector must be a cloud node");
      }
      roles.add(NodeRole.CONNECTOR);
    }
    return roles;
  }

  /**
   * Rejects a role label that looks like a misspelling of {@code edge}. Other unknown roles are
   * ignored.
   */
  private static void rejectMisspelledRole(Map<String, ValueWithLocation<String>> labels)
      throws ManifestException {
    for (var label : labels.entrySet()) {
      var role = label.getKey().replace(ROLE_PREFIX, "").toLowerCase(Locale.ROOT);
      if (label.getKey().startsWith(ROLE_PREFIX)
          && !DidYouMean.suggestions(role, List.of("edge")).isEmpty()) {
        throw new ManifestException(
            label.getValue(),
            "is not a role that Selvedge knows, so this node would be treated as a cloud node",
            DidYouMean.question(List.of(EDGE)));
      }
    }
  }

  /**
   * Returns the pod CIDRs in the Node's spec. The list is empty for an edge that gets its CIDRs
   * from the Fabric's pod pools.
   */
  private static List<ValueWithLocation<Cidr>> podCidrs(YamlField spec) throws ManifestException {
    var single = spec.find("podCIDR");
    var list = spec.find("podCIDRs");
    if (single == null) {
      return list == null ? List.of() : nonEmptyCidrs(list);
    }
    var first = ManifestValueParser.cidr(single);
    if (list == null) {
      return List.of(first);
    }
    var cidrs = nonEmptyCidrs(list);
    if (!cidrs.getFirst().value().equals(first.value())) {
      throw single.fault(
          "differs from podCIDRs[0], which is " + cidrs.getFirst().value(), "remove podCIDR");
    }
    return cidrs;
  }

  private static List<ValueWithLocation<Cidr>> nonEmptyCidrs(YamlField list)
      throws ManifestException {
    var cidrs = ManifestValueParser.cidrs(list);
    if (cidrs.isEmpty()) {
      throw list.fault("is empty", "give the node a pod CIDR, such as [10.244.1.0/24]");
    }
    return cidrs;
  }

  private static PublicAddresses publicAddresses(
      YamlField.ReadTrackingStringMap annotations, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var annotation = annotations.find(PUBLIC_ADDRESSES);
    return PublicAddresses.of(annotation == null ? List.of() : List.of(annotation), onIgnored);
  }

  private static String label(YamlField.ReadTrackingStringMap labels, String key)
      throws ManifestException {
    var label = labels.find(key);
    return label == null ? "" : ManifestValueParser.labelValue(label);
  }
}
