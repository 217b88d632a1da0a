// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.intent.KubeObjects;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state of one cluster, from which a connectivity test is planned.
 *
 * @param hosts the nodes that can run test pods, sorted by name
 * @param unavailable the reason why each of the other nodes cannot run test pods
 * @param unavailableEdges the edges among those other nodes, sorted by name
 * @param cloudCni {@code flannel}, {@code calico}, or empty if Selvedge attaches the cloud's pods
 * @param pullSecrets the names of the image pull Secrets in Selvedge's namespace
 */
record ConnectivityTestInputs(
    String name,
    List<TestNode> hosts,
    Map<String, String> unavailable,
    List<String> unavailableEdges,
    List<Tunnel> tunnels,
    List<RemoteCluster> clusters,
    String cloudCni,
    int connectors,
    boolean policiesEnabled,
    List<String> pullSecrets) {
  private static final String CLOUD_ACCESS = "selvedge.node-restriction.kubernetes.io/cloud-access";

  /**
   * A node that can run test pods.
   *
   * @param label the name in reports and in {@code why-not}, which includes another cluster's name
   * @param communities the node's Communities as {@code CLUSTER/NAME}, where CLUSTER defines them
   * @param isolated whether the node is an edge without access to the cloud
   * @param image the Selvedge image that the node already has, or empty if it is unknown
   */
  record TestNode(
      String cluster,
      String name,
      String label,
      Set<String> roles,
      String site,
      Set<String> communities,
      boolean isolated,
      boolean usesTcp,
      String image) {
    boolean isEdge() {
      return roles.contains("edge");
    }

    boolean isConnector() {
      return roles.contains("connector");
    }

    boolean sharesCommunity(TestNode other) {
      return !Collections.disjoint(communities, other.communities);
    }
  }

  /** A tunnel for pod traffic, with its state in {@code selvedge status}. */
  record Tunnel(String low, String high, String state, boolean onLan) {}

  /** Another cluster of the cluster set, with the state of the connectors' path to it. */
  record RemoteCluster(String name, String state, String problem) {}

  /**
   * Combines the output of {@code selvedge status -o json} with the cluster's objects.
   *
   * @param images the image of the Selvedge pod on each node
   * @param image the image for all test pods, or null to use the image of each node
   * @param remote whether this is the second cluster of the test
   */
  static ConnectivityTestInputs of(
      JsonNode status,
      JsonNode fabric,
      List<? extends JsonNode> nodes,
      Map<String, String> images,
      @Nullable String image,
      boolean remote) {
    var cluster = KubeObjects.name(fabric);
    var spec = fabric.path("spec");
    var objects = new HashMap<String, JsonNode>();
    nodes.forEach(node -> objects.put(KubeObjects.name(node), node));
    var communities = new HashMap<String, Set<String>>();
    for (var community : status.path("communities")) {
      var name = community.path("name").asText();
      for (var member : KubeObjects.texts(community.path("members"))) {
        communities
            .computeIfAbsent(member, _ -> new TreeSet<>())
            .add(name.contains("/") ? name : cluster + "/" + name);
      }
    }
    var hosts = new ArrayList<TestNode>();
    var unavailable = new TreeMap<String, String>();
    var unavailableEdges = new TreeSet<String>();
    for (var node : status.path("nodes")) {
      var name = node.path("name").asText();
      var object = objects.get(name);
      var obstacle = object == null ? "it has no Node object" : obstacle(object);
      if (obstacle.isEmpty() && !node.hasNonNull("health") && !images.containsKey(name)) {
        obstacle = "Selvedge has never run on it";
      }
      var roles = Set.copyOf(KubeObjects.texts(node.path("roles")));
      boolean edge = roles.contains("edge");
      if (object == null || !obstacle.isEmpty()) {
        unavailable.put(name, obstacle);
        if (edge) {
          unavailableEdges.add(name);
        }
        continue;
      }
      var access = KubeObjects.label(object, CLOUD_ACCESS);
      hosts.add(
          new TestNode(
              cluster,
              name,
              remote ? cluster + "." + (edge ? name : "connector") : name,
              roles,
              node.path("site").asText(),
              communities.getOrDefault(name, Set.of()),
              edge && access.equals("false"),
              node.path("tcpFallback").asBoolean(),
              image != null
                  ? image
                  : images.getOrDefault(name, spec.at("/workloads/image").asText())));
    }
    hosts.sort(Comparator.comparing(TestNode::name));
    var policyDefault = fabric.at("/metadata/annotations/selvedge.io~1network-policy").asText();
    return new ConnectivityTestInputs(
        cluster,
        hosts,
        unavailable,
        List.copyOf(unavailableEdges),
        tunnels(status),
        peerClusters(status),
        spec.path("cloudCNI").asText(),
        spec.path("connectors").size(),
        spec.at("/networkPolicy/enabled").asBoolean(!policyDefault.equals("disabled")),
        KubeObjects.texts(spec.at("/workloads/imagePullSecrets")));
  }

  /** Returns the reason why nothing enforces policies on a node, or an empty string. */
  String policyObstacle(TestNode host) {
    if (host.isEdge() || cloudCni.isEmpty()) {
      return policiesEnabled ? "" : "the Fabric disables the enforcement of network policies";
    }
    return cloudCni.equals("flannel") ? "Flannel enforces no network policies on cloud pods" : "";
  }

  private static String obstacle(JsonNode node) {
    if (!KubeObjects.isTrue(node, "Ready")) {
      return "its Node is not Ready";
    }
    return node.at("/spec/unschedulable").asBoolean() ? "it is cordoned" : "";
  }

  private static List<Tunnel> tunnels(JsonNode status) {
    var tunnels = new ArrayList<Tunnel>();
    for (var tunnel : status.path("tunnels")) {
      if (!tunnel.path("backbone").asBoolean()) {
        tunnels.add(
            new Tunnel(
                tunnel.path("low").asText(),
                tunnel.path("high").asText(),
                tunnel.path("state").asText(),
                tunnel
                    .path("ends")
                    .findValuesAsText("detail")
                    .contains(FabricStatus.TunnelEnd.ON_LAN)));
      }
    }
    return tunnels;
  }

  private static List<RemoteCluster> peerClusters(JsonNode status) {
    var clusters = new ArrayList<RemoteCluster>();
    for (var cluster : status.path("clusters")) {
      if (cluster.path("membership").asText().equals("joined")) {
        clusters.add(
            new RemoteCluster(
                cluster.path("name").asText(),
                cluster.path("state").asText(),
                cluster.path("problem").asText("")));
      }
    }
    return clusters;
  }
}
