// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The fields of a Node that decide where Kubernetes dials its kubelet. The tunnels reach an edge's
 * host at its pod gateway address. A kubelet with {@code --cloud-provider=external} leaves its
 * addresses to a controller, so the operator can make that address the InternalIP.
 *
 * @param internal the valid InternalIPs
 * @param others the entries of {@code status.addresses} that have another type
 * @param isTunneled whether the Node is an edge whose InternalIP is its gateway address
 * @param needsTunnel whether the Node is an edge that the cloud may reach, with a standard kubelet
 * @param hasOwnTunnel whether the Node runs KubeEdge or k3s, which maintain its addresses
 */
public record KubeletAddress(
    String name,
    List<IpAddress> internal,
    List<JsonNode> others,
    List<JsonNode> taints,
    boolean isTunneled,
    boolean needsTunnel,
    boolean hasOwnTunnel,
    boolean hasKubelet,
    boolean isControlPlane) {
  /** The name of the check in {@code install} and {@code doctor}. */
  public static final String CHECK = "kubelet-address";

  private static final String TAINT = "node.cloudprovider.kubernetes.io/uninitialized";
  private static final String GUIDE = "docs/how-to/kubelets.md";

  public static KubeletAddress of(JsonNode node) {
    var internal = new ArrayList<IpAddress>();
    var others = new ArrayList<JsonNode>();
    for (var each : node.at("/status/addresses")) {
      if (!each.path("type").asText().equals("InternalIP")) {
        others.add(each);
        continue;
      }
      try {
        internal.add(IpAddress.parse(each.path("address").asText()));
      } catch (IllegalArgumentException _) {
        // A kubelet can report any text.
      }
    }
    var cidrs = new ArrayList<>(KubeObjects.texts(node.at("/spec/podCIDRs")));
    cidrs.addAll(
        List.of(KubeObjects.annotation(node, NodeManifestParser.SUBNETS).split(" *, *", -1)));
    var gateways = KubeObjects.cidrs(cidrs).stream().map(Cidr::gateway).toList();
    var labels = KubeObjects.labels(node);
    var version = node.at("/status/nodeInfo/kubeletVersion").asText();
    boolean hasOwnTunnel = version.matches(".*(kubeedge|k3s).*");
    boolean isEdge = labels.has(NodeManifestParser.EDGE);
    return new KubeletAddress(
        KubeObjects.name(node),
        internal,
        others,
        node.at("/spec/taints").valueStream().toList(),
        isEdge && !internal.isEmpty() && gateways.containsAll(internal),
        isEdge
            && labels.path(CloudToEdgeAccessSettings.LABEL).asText("true").equals("true")
            && !hasOwnTunnel,
        hasOwnTunnel,
        !version.isEmpty(),
        KubeObjects.isControlPlane(node));
  }

  /**
   * Returns the next write for an edge: first its gateway addresses, and then the removal of the
   * taint. An InternalIP is replaced only on a tainted Node, because a kubelet without the flag
   * would restore it.
   */
  public Optional<KubeWriteRequest> nextWrite(String resourceVersion, Collection<Cidr> podCidrs) {
    var gateways = podCidrs.stream().map(Cidr::gateway).toList();
    boolean isSet = hasOwnTunnel || (!internal.isEmpty() && gateways.containsAll(internal));
    // With the flag, a kubelet whose Node already exists reports only its host name.
    boolean isLeftToOperator = !isSet && internal.isEmpty() && !others.isEmpty();
    if (gateways.isEmpty() || !(isTainted() || isLeftToOperator)) {
      return Optional.empty();
    }
    var patch = JsonNodeFactory.instance.objectNode();
    patch.putObject("metadata").put("resourceVersion", resourceVersion);
    if (isSet) {
      patch
          .withArray("/spec/taints")
          .addAll(taints.stream().filter(t -> !isCloudTaint(t)).toList());
    } else {
      var addresses = patch.withArray("/status/addresses");
      gateways.stream()
          .filter(each -> Cidr.gatewayFor(each, podCidrs).equals(Optional.of(each)))
          .forEach(each ->
              addresses
                  .addObject()
                  .put("type", "InternalIP")
                  .put("address", each.toCanonicalString()));
      addresses.addAll(others);
    }
    return Optional.of(new KubeWriteRequest.PatchNode(name, patch));
  }

  private boolean isTainted() {
    return taints.stream().anyMatch(KubeletAddress::isCloudTaint);
  }

  private static boolean isCloudTaint(JsonNode taint) {
    return taint.path("key").asText().equals(TAINT);
  }

  private boolean has(IpAddress address) {
    return internal.contains(address)
        || others.stream()
            .anyMatch(each -> each.path("address").asText().equals(address.toCanonicalString()));
  }

  /**
   * Returns one warning for each reason why Kubernetes may not reach the right kubelets.
   *
   * @param isChecked returns whether the check is on for a node
   */
  public static List<Problem> warnings(
      List<KubeletAddress> nodes, Collection<IpAddress> apiServers, Predicate<String> isChecked) {
    var direct = new TreeSet<String>();
    var users = new TreeMap<IpAddress, TreeSet<String>>();
    boolean hasEdges = false;
    for (var node : nodes) {
      if (node.hasKubelet && isChecked.test(node.name)) {
        hasEdges |= node.needsTunnel;
        for (var address : node.internal) {
          users.computeIfAbsent(address, _ -> new TreeSet<>()).add(node.name);
          if (node.needsTunnel && !node.isTunneled && !node.isTainted()) {
            direct.add(node.name);
          }
        }
      }
    }
    var warnings = new ArrayList<Problem>();
    if (!direct.isEmpty()) {
      warnings.add(
          Problem.warning(
              "Kubernetes dials %s outside the tunnels, so kubectl logs, exec and top fail behind NAT"
                  .formatted(TextFormatting.abbreviate(direct, 5)),
              "restart each kubelet with --cloud-provider=external, and then run 'kubectl taint node --overwrite -l %s %s=true:NoSchedule'; see %s"
                  .formatted(NodeManifestParser.EDGE, TAINT, GUIDE)));
    }
    var shared = new ArrayList<String>();
    users.forEach((address, names) -> {
      if (names.size() > 1) {
        shared.add("%s (%s)".formatted(address, TextFormatting.abbreviate(names, 3)));
      }
    });
    if (!shared.isEmpty()) {
      warnings.add(
          Problem.warning(
              "several Nodes have the same InternalIP, so kubectl top can show another node's"
                  + " numbers: "
                  + TextFormatting.abbreviate(shared, 3),
              "give each edge its gateway address, as %s describes".formatted(GUIDE)));
    }
    if (hasEdges
        && !apiServers.isEmpty()
        && nodes.stream()
            .noneMatch(node -> node.isControlPlane || apiServers.stream().anyMatch(node::has))) {
      warnings.add(
          Problem.warning(
              "the API server runs on no Node, so it cannot reach the edges through the tunnels",
              "let it dial through Konnectivity agents on cloud nodes; see " + GUIDE));
    }
    return warnings.stream().map(each -> each.withCode(CHECK).withSubject("nodes")).toList();
  }
}
