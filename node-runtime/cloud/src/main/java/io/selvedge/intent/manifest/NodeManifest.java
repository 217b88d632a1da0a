// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.IntentAssembly;
import io.selvedge.intent.Located;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudAccess;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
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
 * Parses a Kubernetes {@code v1 Node}. Fields that are irrelevant to the fabric are ignored, so the output of {@code kubectl get node -o yaml} is a valid manifest.
 */
public final class NodeManifest {
    /**
     * The prefix of the labels that Kubernetes uses for node roles.
     */
    private static final String ROLE = "node-role.kubernetes.io/";

    public static final String EDGE = ROLE + "edge";

    /**
     * The label of a node that runs the authority alongside another CNI and is not a connector.
     */
    public static final String AUTHORITY = ROLE + "selvedge-authority";

    /**
     * The value of the connector label for a connector that is a cloud agent and does not run the authority.
     */
    public static final String AS_AGENT = "agent";

    /**
     * The label of an edge that relays traffic within its Communities when no connector is available.
     */
    static final String RELAY = ROLE + "selvedge-relay";

    /**
     * The label of a cloud agent that may join with a token. An explicit label is required, because an edge is also unlabeled when its kubelet first registers.
     */
    public static final String CLOUD_AGENT = ROLE + "cloud-agent";

    /**
     * The label of an edge that FabEdge still manages. Such an edge gets no Selvedge pod.
     */
    public static final String MIGRATION = "selvedge.io/migration";

    static final String VXLAN = "projectcalico.org/IPv4VXLANTunnelAddr";
    static final String VXLAN_V6 = "projectcalico.org/IPv6VXLANTunnelAddr";
    private static final String IPIP = "projectcalico.org/IPv4IPIPTunnelAddr";
    static final String INTERNAL = "InternalIP";
    static final String SITE = "selvedge.io/site";
    static final String ZONE = "topology.kubernetes.io/zone";
    static final String REGION = "topology.kubernetes.io/region";
    public static final String SUBNETS = "fabedge.io/subnets";
    static final String PUBLIC_ADDRESSES = "fabedge.io/node-public-addresses";

    private NodeManifest() {}

    static Declaration read(YamlField document, Consumer<ManifestError> leftOut)
            throws ManifestFault {
        var metadata = document.get("metadata", "metadata: { name: edge1 }");
        var nameField = metadata.get("name", "name: edge1");
        String name = Literals.name(nameField);
        var labels = metadata.texts("labels");
        var annotations = metadata.texts("annotations");
        var subnets = annotations.get(SUBNETS);
        var podCidrs =
                subnets == null ? podCidrs(document.find("spec")) : Literals.listedCidrs(subnets);
        var publicAddresses = publicAddresses(annotations, leftOut);
        var node =
                new NodeIntent(
                        name,
                        uid(metadata),
                        roles(labels),
                        label(labels, SITE),
                        label(labels, ZONE),
                        label(labels, REGION),
                        Located.values(podCidrs),
                        publicAddresses.addresses(),
                        new TreeSet<>(),
                        new CloudAccess(
                                isDenied(labels.get(CloudAccess.LABEL)),
                                new TreeSet<>(internalAddresses(document.find("status")))),
                        publicAddresses.port());
        var tunnels =
                Stream.of(VXLAN, IPIP, VXLAN_V6)
                        .flatMap(key -> Stream.ofNullable(annotations.get(key)))
                        .map(Located::value)
                        .toList();
        boolean annotated = subnets != null && !podCidrs.isEmpty();
        var marks =
                new Declaration.Marks(
                        labels.containsKey(AUTHORITY),
                        annotated,
                        annotated
                                ? List.copyOf(Located.values(podCidrs(document.find("spec"))))
                                : List.of(),
                        firstOfEachFamily(tunnels));
        return new Declaration.OfNode(
                node, nameField.place(), podCidrs, publicAddresses.hosts(), marks);
    }

    /**
     * Returns whether the label denies access to the cloud. Any value other than {@code true} denies access, because a user who sets the label probably intends a restriction.
     */
    private static boolean isDenied(@Nullable Located<String> label) {
        return label != null && !label.value().equals("true");
    }

    private static List<IpAddress> internalAddresses(@Nullable YamlField status)
            throws ManifestFault {
        var texts = new ArrayList<String>();
        for (var item : status == null ? List.<YamlField>of() : status.items("addresses")) {
            var type = item.find("type");
            var address = item.find("address");
            if (type != null && address != null && type.text().equals(INTERNAL)) {
                texts.add(address.text());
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
            } catch (IllegalArgumentException none) {
                // Other programs write these values, so an invalid one must not cause the node to
                // be rejected.
            }
        }
        return List.copyOf(byFamily.values());
    }

    private static String uid(YamlField metadata) throws ManifestFault {
        var uid = metadata.find("uid");
        return uid == null ? "" : Literals.labelValue(new Located<>(uid.text(), uid.place()));
    }

    private static SortedSet<Role> roles(Map<String, Located<String>> labels) throws ManifestFault {
        boolean edge = labels.containsKey(EDGE);
        var connector = labels.get(IntentAssembly.CONNECTOR_LABEL);
        if (!edge && connector == null) {
            refuseMisspelled(labels);
        }
        var roles = new TreeSet<Role>();
        boolean agent = connector != null && connector.value().equals(AS_AGENT);
        roles.add(edge ? Role.EDGE : agent ? Role.AGENT : Role.CLOUD);
        if (edge && labels.containsKey(RELAY)) {
            roles.add(Role.RELAY);
        }
        if (connector != null) {
            if (edge) {
                throw new ManifestFault(
                        connector,
                        "conflicts with the label " + EDGE,
                        "remove one of the two labels: a connector must be a cloud node");
            }
            roles.add(Role.CONNECTOR);
        }
        return roles;
    }

    /**
     * Rejects a role label that looks like a misspelling of {@code edge}. Other unknown roles are ignored.
     */
    private static void refuseMisspelled(Map<String, Located<String>> labels) throws ManifestFault {
        for (var label : labels.entrySet()) {
            var role = label.getKey().replace(ROLE, "").toLowerCase(Locale.ROOT);
            if (label.getKey().startsWith(ROLE)
                    && !DidYouMean.near(role, List.of("edge")).isEmpty()) {
                throw new ManifestFault(
                        label.getValue(),
                        "is not a role that Selvedge knows, so this node would be" + " treated as a cloud node",
                        DidYouMean.question(List.of(EDGE)));
            }
        }
    }

    /**
     * Returns the pod CIDRs in the Node's spec. The list is empty for an edge that gets its CIDRs from the Fabric's pod pools.
     */
    private static List<Located<Cidr>> podCidrs(@Nullable YamlField spec) throws ManifestFault {
        var one = spec == null ? null : spec.find("podCIDR");
        var many = spec == null ? null : spec.find("podCIDRs");
        if (one == null) {
            return many == null ? List.of() : several(many);
        }
        var first = Literals.cidr(one);
        if (many == null) {
            return List.of(first);
        }
        var cidrs = several(many);
        if (!cidrs.getFirst().value().equals(first.value())) {
            throw one.fault(
                    "differs from podCIDRs[0], which is " + cidrs.getFirst().value(), "remove podCIDR");
        }
        return cidrs;
    }

    private static List<Located<Cidr>> several(YamlField list) throws ManifestFault {
        var cidrs = Literals.cidrs(list);
        if (cidrs.isEmpty()) {
            throw list.fault("is empty", "give the node a pod CIDR, such as [10.244.1.0/24]");
        }
        return cidrs;
    }

    private static PublicAddresses publicAddresses(
            Map<String, Located<String>> annotations, Consumer<ManifestError> leftOut)
            throws ManifestFault {
        var annotation = annotations.get(PUBLIC_ADDRESSES);
        return PublicAddresses.of(annotation == null ? List.of() : List.of(annotation), leftOut);
    }

    private static String label(Map<String, Located<String>> labels, String key)
            throws ManifestFault {
        var label = labels.get(key);
        return label == null ? "" : Literals.labelValue(label);
    }
}
