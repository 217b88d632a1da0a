// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The inputs from which the operator computes the desired Kubernetes objects.
 *
 * @param uid the UID of the Fabric object
 * @param workloads the pod settings of the Fabric; null if the operator manages no pods
 * @param clusters the pod and service CIDRs of other clusters, by cluster name
 * @param nodes the Nodes that exist in Kubernetes and are accepted in the intent
 * @param nodePatches the writes that give edges their {@link KubeletAddress}
 */
public record OperatorInputs(
    Intent.FabricIntent fabric,
    String uid,
    @Nullable AgentPodSettings workloads,
    SortedMap<String, List<Cidr>> clusters,
    SortedMap<String, NodeFacts> nodes,
    List<KubeWriteRequest> nodePatches) {

  /**
   * The pod settings of a Fabric.
   *
   * @param spec the Fabric's {@code spec.workloads}, as defined by its CRD
   * @param generation the {@code metadata.generation} of the Fabric
   */
  public record AgentPodSettings(JsonNode spec, long generation) {
    String image() {
      return spec.path("image").asText();
    }

    String strongswanImage() {
      return spec.path("strongswanImage")
          .asText(image().replace("selvedge-edge", "selvedge-strongswan"));
    }

    RolloutSettings rollout() {
      return RolloutSettings.of(spec.path("rollout"));
    }

    /** Returns whether edges run bare pods instead of a DaemonSet. */
    boolean usesBarePods() {
      return spec.path("edges").asText().equals("Pods");
    }

    /** Returns whether the pods serve their metrics to pods in the cloud. */
    public boolean servesMetrics() {
      return spec.path("metrics").asBoolean();
    }

    /**
     * Returns the {@code nodeSettings} for a node with the given labels, as the JSON list that the
     * agent reads. An empty value in a selector matches any value of that label.
     */
    public String nodeSettings(Map<String, String> labels) {
      var selected = new StringJoiner(",", "[", "]");
      for (var entry : spec.path("nodeSettings")) {
        if (entry
            .path("nodeSelector")
            .propertyStream()
            .allMatch(label -> matches(label.getValue().asText(), labels.get(label.getKey())))) {
          selected.add(entry.path("settings").toString());
        }
      }
      return selected.toString();
    }

    /** Returns the hash of the cloud pod of the same Helm release, or an empty string. */
    String authorityHash() {
      return spec.path("authorityHash").asText();
    }

    private static boolean matches(String required, @Nullable String value) {
      return value != null && (required.isEmpty() || required.equals(value));
    }

    /** Returns the agent arguments that apply to all edges. */
    SortedMap<String, String> arguments() {
      var arguments = new TreeMap<String, String>();
      spec.path("arguments")
          .properties()
          .forEach(each -> arguments.put(each.getKey(), each.getValue().asText()));
      return arguments;
    }
  }

  /**
   * The properties of a Kubernetes Node that the operator needs.
   *
   * @param kubeletReachable whether the kubelet is reporting to the API server
   * @param arguments the values of the {@code argument.fabedge.io/} annotations, by name without
   *     that prefix
   * @param allocatedCidrs the pod CIDRs that were allocated to the node from a pool and are not yet
   *     recorded on the Node
   * @param problem the message of {@link AgentPodKind#problem}; empty if there is no problem
   * @param newMetricsAddress the value to write to the annotation {@link #METRICS_ADDRESS}; null if
   *     the annotation is up to date
   */
  public record NodeFacts(
      String name,
      String uid,
      Set<NodeRole> roles,
      boolean kubeletReachable,
      String site,
      Map<String, String> labels,
      SortedMap<String, String> arguments,
      List<Cidr> allocatedCidrs,
      String problem,
      @Nullable String newMetricsAddress) {
    /** The Node annotation from which the chart's PodMonitor reads the address to scrape. */
    public static final String METRICS_ADDRESS = "selvedge.io/metrics-address";

    boolean edge() {
      return roles.contains(NodeRole.EDGE);
    }

    /** Returns whether the node is an edge that gets no agent pod. */
    boolean usesSystemd() {
      return AgentPodKind.usesSystemd(labels);
    }

    /** Returns whether the node is a connector that does not run the authority. */
    boolean isPlainConnector() {
      return roles.contains(NodeRole.CONNECTOR) && roles.contains(NodeRole.AGENT);
    }

    /** Returns whether edges may depend on the node, which a drained connector rules out. */
    boolean isActiveConnector() {
      return roles.contains(NodeRole.CONNECTOR) && !roles.contains(NodeRole.DRAINING);
    }
  }

  Cni cni() {
    return cniOf(fabric);
  }

  static Cni cniOf(Intent.FabricIntent fabric) {
    return fabric.cloud().cni();
  }

  /**
   * Returns the kinds that the operator must list. The operator needs no permissions for other
   * kinds.
   */
  public Set<ManagedResourceKind> kinds() {
    var kinds =
        workloads == null
            ? EnumSet.noneOf(ManagedResourceKind.class)
            : EnumSet.complementOf(EnumSet.of(ManagedResourceKind.IP_POOL));
    if (cni() == Cni.CALICO) {
      kinds.add(ManagedResourceKind.IP_POOL);
    }
    return kinds;
  }

  /** Returns the edges for which the operator creates bare pods. */
  public List<NodeFacts> bareEdges() {
    return workloads != null && workloads.usesBarePods()
        ? nodes.values().stream().filter(node -> node.edge() && !node.usesSystemd()).toList()
        : List.of();
  }

  /**
   * Makes the Fabric the owner of the object, so that Kubernetes deletes the object together with
   * the Fabric.
   */
  ObjectNode ownedByFabric(ObjectNode object) {
    return PodTemplates.ownedBy(object, "selvedge.io/v1alpha1", "Fabric", fabric.cluster(), uid);
  }
}
