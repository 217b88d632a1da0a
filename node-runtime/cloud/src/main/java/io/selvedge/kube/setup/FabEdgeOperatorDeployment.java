// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.NodeManifestParser;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Deployment of FabEdge's operator, whose command-line flags describe the network
 * configuration.
 */
public record FabEdgeOperatorDeployment(ObjectNode deployment) {
  private static final String CONTAINER = "/spec/template/spec/containers/0";
  private static final String EDGE_LABELS = "edge-labels";
  static final String PENDING = "pending";

  /**
   * Returns the value of a flag, or an empty string if it is not set. If the flag is repeated, the
   * last value wins.
   */
  String flag(String name) {
    return flag(deployment, name);
  }

  /** Returns the value of a flag of any Deployment, like {@link #flag(String)}. */
  static String flag(JsonNode deployment, String name) {
    var value = "";
    for (var each : deployment.at(CONTAINER + "/args")) {
      var parts = each.asText().split("=", 2);
      if (parts[0].equals("--" + name)) {
        value = parts.length == 1 ? "true" : parts[1];
      }
    }
    return value;
  }

  /**
   * Returns whether FabEdge's operator is restricted to the edges that are still waiting to be
   * migrated.
   */
  public boolean isPrepared() {
    return flag(EDGE_LABELS).contains(NodeManifestParser.MIGRATION);
  }

  /** Returns whether this cluster is a member of another cluster, its host. */
  boolean isMember() {
    return flag("cluster-role").equals("member");
  }

  ObjectNode prepared() {
    var labels = flag(EDGE_LABELS).isEmpty() ? NodeManifestParser.EDGE + "=" : flag(EDGE_LABELS);
    var changed = deployment.deepCopy();
    changed
        .withArray(CONTAINER + "/args")
        .removeIf(each -> each.asText().startsWith("--" + EDGE_LABELS + "="))
        .add("--%s=%s,%s=%s".formatted(EDGE_LABELS, labels, NodeManifestParser.MIGRATION, PENDING));
    return changed;
  }

  /**
   * Returns a Fabric that is equivalent to FabEdge's configuration, with the given node as its
   * connector.
   */
  ObjectNode fabric(String connector) {
    var fabric = KubeObjects.create(IntentObjectKind.FABRIC, flag("cluster"));
    var spec = fabric.withObject("spec").put("cloudCNI", flag("cni-type"));
    list("cluster-cidr").forEach(spec.withArray("clusterCIDRs")::add);
    list("connector-subnets").forEach(spec.withArray("serviceCIDRs")::add);
    for (var family : poolFamilies()) {
      if (!list("cluster-cidr").contains(flag("edge-pod-cidr" + family))) {
        spec.withArray("clusterCIDRs").add(flag("edge-pod-cidr" + family));
      }
      spec.withArray("podPools")
          .addObject()
          .put("cidr", flag("edge-pod-cidr" + family))
          .put("maskSize", maskSize(family));
    }
    port().ifPresent(port -> spec.put("connectorPort", port));
    var first = spec.withArray("connectors").addObject().put("node", connector);
    list("connector-public-addresses").forEach(first.withArray("publicAddresses")::add);
    return fabric;
  }

  /**
   * Returns the Helm values under {@code cluster} that are equivalent to FabEdge's flags. The
   * connector node and its addresses are left for the user to set.
   */
  public Map<String, Object> chartValues() {
    var cluster = new LinkedHashMap<String, Object>();
    cluster.put("name", flag("cluster"));
    cluster.put("cniType", flag("cni-type"));
    cluster.put("clusterCIDR", list("cluster-cidr"));
    cluster.put("serviceClusterIPRange", list("connector-subnets"));
    for (var family : poolFamilies()) {
      cluster.put("edgePodCIDR" + family, flag("edge-pod-cidr" + family));
      cluster.put("edgeCIDRMaskSize" + family, maskSize(family));
    }
    port().ifPresent(port -> cluster.put("connectorPublicPort", port));
    return cluster;
  }

  private Optional<Integer> port() {
    return Optional.of(flag("connector-public-port"))
        .filter(port -> port.matches("[1-9]\\d{0,4}") && !port.equals("500"))
        .map(Integer::valueOf);
  }

  /**
   * Returns notes on the differences between FabEdge and Selvedge that do not depend on individual
   * nodes.
   */
  List<String> notes() {
    var notes = new ArrayList<String>();
    if (flag("connector-as-mediator").equals("true")) {
      notes.add(
          "UDP hole punching between two NATs needs UDP port 3478 open on"
              + " the connector; otherwise the connector relays the traffic");
    }

    if (isEnabled("AUTO_NETWORKING")) {
      notes.add(
          "FabEdge lets edges on the same LAN communicate unencrypted and"
              + " without a Community; with Selvedge they need a Community and"
              + " the label selvedge.io/site");
    }
    if (isEnabled("ENABLE_PROXY")) {
      notes.add(
          "the rules of FabEdge's built-in kube-proxy remain until an"
              + " edge reboots; Selvedge's rules take precedence over them");
    }
    notes.add(
        "edge pods can reach cloud hosts, and cloud pods can reach edge"
            + " hosts, by InternalIP only if cluster.nodeCIDRs includes those"
            + " addresses");
    return notes;
  }

  private boolean isEnabled(String argument) {
    return deployment
        .at(CONTAINER + "/env")
        .valueStream()
        .anyMatch(each ->
            each.path("name").asText().equals("AGENT_ARG_" + argument)
                && each.path("value").asText().equals("true"));
  }

  /**
   * Returns the flag suffix of each address family that has an edge pod pool: empty for IPv4 and
   * "6" for IPv6.
   */
  private List<String> poolFamilies() {
    return Stream.of("", "6")
        .filter(family ->
            flag("cni-type").equals("calico") && !flag("edge-pod-cidr" + family).isEmpty())
        .toList();
  }

  private int maskSize(String family) {
    var value = flag("edge-cidr-mask-size" + family);
    return value.isEmpty() ? (family.isEmpty() ? 24 : 64) : Integer.parseInt(value);
  }

  private List<String> list(String name) {
    return Stream.of(flag(name).split(",", -1))
        .map(String::strip)
        .filter(each -> !each.isEmpty())
        .toList();
  }
}
