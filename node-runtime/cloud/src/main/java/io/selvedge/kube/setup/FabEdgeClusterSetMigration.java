// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Describes how one cluster of a FabEdge installation, with its tunnels to other clusters and its
 * global services, becomes part of a cluster set.
 *
 * @param isMember whether the cluster is a member of another FabEdge cluster
 * @param intent the desired state that Selvedge would derive from the cluster's objects
 * @param objects the cluster's Fabric, Cluster and GlobalService objects, its labeled Services and
 *     FabEdge's Deployments; other kinds are ignored
 */
record FabEdgeClusterSetMigration(boolean isMember, Intent intent, List<ObjectNode> objects) {
  static final String GLOBAL_LABEL = "fabedge.io/global-service";

  /** Returns the values under {@code cluster} for the cluster's role and location. */
  Map<String, Object> chartValues() {
    var values = new LinkedHashMap<String, Object>();
    if (isMember) {
      values.put("role", "member");
    }
    for (var field : List.of("zone", "region")) {
      serviceHub()
          .map(hub -> FabEdgeOperatorDeployment.flag(hub, field))
          .filter(value -> !value.isEmpty())
          .findFirst()
          .ifPresent(value -> values.put(field, value));
    }
    return values;
  }

  /** Returns Fab-DNS's service hub, which has a configurable name. */
  private Stream<ObjectNode> serviceHub() {
    return ofKind("Deployment")
        .filter(each ->
            List.of("server", "client").contains(FabEdgeOperatorDeployment.flag(each, "mode")));
  }

  /**
   * Explains what happens to the traffic of a FabEdge tunnel that Selvedge would not create.
   *
   * @param local the edge or the connector of this cluster, as {@code cluster.node}
   */
  String explainLostTunnel(String local, String peer) {
    var cluster = peer.split("\\.", 2)[0];
    if (cluster.equals(self())) {
      return isMember
          ? "no Community of this cluster contains both nodes; if a Community on the host"
              + " cluster does, the tunnel returns when this cluster has joined"
          : "no Community contains both nodes";
    }
    if (!isMember && !intent.clusterSet().clusters().containsKey(cluster)) {
      return "there is no Cluster named " + cluster;
    }
    // Only the host cluster has the Communities that list members of several clusters.
    return isMember
            || intent.clusterSet().communities().values().stream()
                .anyMatch(members -> members.containsAll(List.of(local, peer)))
        ? "the traffic resumes through Selvedge's connectors when both ends run Selvedge and"
            + " are in one cluster set"
        : "no Community contains both";
  }

  /**
   * Returns the conflicts that prevent a join, and the differences in behavior.
   *
   * @param tunnels the configurations of FabEdge's connector and agents
   */
  List<String> notes(Collection<FabEdgeTunnels> tunnels) {
    var notes = new ArrayList<String>();
    var remote = new ArrayList<JsonNode>();
    for (var each : tunnels) {
      for (var peer : each.config().path("peers")) {
        var name = peer.path("name").asText();
        if (name.startsWith(self() + ".")) {
          continue;
        }
        remote.add(peer);
        if (each.name().equals(FabEdgeTunnels.CONNECTOR)) {
          notes.add(
              "the connector would lose its tunnel to %s: %s"
                  .formatted(name, explainLostTunnel(self() + "." + each.name(), name)));
        }
      }
    }
    notes.addAll(isMember ? overlapsWithPeers(remote) : overlapsOfClusters());
    if (!remote.isEmpty() || !members().isEmpty()) {
      notes.add(
          "the ClusterIPs and node addresses of other clusters would be unreachable:"
              + " clients must use pod addresses or the names under svc.global");
    }
    ofKind("Service").forEach(service -> addExportNotes(service, notes));
    return notes;
  }

  /** A member knows only the subnets of its peers, which include their Service CIDRs. */
  private SortedSet<String> overlapsWithPeers(List<JsonNode> peers) {
    var notes = new TreeSet<String>();
    for (var peer : peers) {
      for (var subnet : cidrs(peer.path("subnets"))) {
        intent.fabric().clusterCidrs().stream()
            .filter(subnet::overlaps)
            .forEach(own ->
                notes.add(
                    ("the join would be rejected: pod CIDR %s of cluster %s overlaps %s of %s;"
                            + " change one of the ranges first, or set spec.translateCIDRs in its"
                            + " Cluster")
                        .formatted(own, self(), subnet, peer.path("name").asText())));
      }
    }
    return notes;
  }

  private List<String> overlapsOfClusters() {
    var notes = new ArrayList<String>();
    var fabric = intent.fabric();
    var earlier =
        new ArrayList<>(
            List.of(new MemberClusterRanges(self(), fabric.clusterCidrs(), fabric.serviceCidrs())));
    for (var member : members()) {
      var ranges = ranges(member);
      ranges
          .overlaps(earlier)
          .forEach(overlap ->
              notes.add(
                  "cluster %s cannot join: %s; change one of the ranges first"
                      .formatted(ranges.name(), overlap)));
      earlier.add(ranges);
    }
    return notes;
  }

  /**
   * Splits {@code spec.cidrs} into pod and Service CIDRs. FabEdge's connector announces its Service
   * CIDRs whole, but its pod CIDRs node by node.
   */
  private static MemberClusterRanges ranges(JsonNode cluster) {
    var pods = cidrs(cluster.at("/spec/cidrs"));
    var services = new TreeSet<Cidr>();
    for (var endpoint : cluster.at("/spec/endpoints")) {
      if (endpoint.path("type").asText().equals("Connector")) {
        services.addAll(cidrs(endpoint.path("subnets")));
      }
    }
    services.retainAll(pods);
    if (services.equals(pods)) {
      services.clear();
    }
    pods.removeAll(services);
    return new MemberClusterRanges(KubeObjects.name(cluster), pods, services);
  }

  private static void addExportNotes(JsonNode service, List<String> notes) {
    var namespace = KubeObjects.namespace(service);
    var id = namespace + "/" + KubeObjects.name(service);
    var type = service.at("/spec/type").asText();
    if (namespace.startsWith("kube-")) {
      notes.add(
          ("Service %s would be exported only if spec.exportNamespaces of this cluster's"
                  + " Cluster object on the host cluster lists its namespace")
              .formatted(id));
    } else if (type.equals("NodePort") || type.equals("LoadBalancer")) {
      notes.add(
          ("Service %s would become a global service, although FabEdge skips the type %s:"
                  + " remove its label %s to prevent that")
              .formatted(id, type, GLOBAL_LABEL));
    }
  }

  /** Returns the remaining steps for this cluster, in addition to moving its edges. */
  List<String> steps() {
    var steps = new ArrayList<String>();
    if (isMember && ofKind("Fabric").noneMatch(FabEdgeClusterSetMigration::hasJoined)) {
      steps.add(
          ("install Selvedge on the host cluster first, and check there that spec.cidrs of"
                  + " Cluster %s contains the pod CIDRs %s")
              .formatted(self(), intent.fabric().clusterCidrs()));
      steps.add(
          ("set cluster.initToken to the output of this command on the host cluster: kubectl"
                  + " get cluster %s -o jsonpath='{.spec.token}'")
              .formatted(self()));
    }
    var waiting =
        members().stream().filter(each -> !hasJoined(each)).map(KubeObjects::name).toList();
    if (!waiting.isEmpty()) {
      steps.add(
          ("install Selvedge on this host cluster, and then on each member (%s) with the new"
                  + " spec.token of its Cluster object as cluster.initToken")
              .formatted(String.join(", ", waiting)));
    }
    if (!members().isEmpty()) {
      steps.add(
          "do not delete the Cluster objects when you uninstall FabEdge, because that"
              + " removes the members");
    }
    boolean hasForeignObjects =
        ofKind("GlobalService")
            .anyMatch(each -> !each.at("/metadata/labels").has(IntentObjectKind.IMPORT_LABEL));
    if (hasForeignObjects) {
      steps.add(
          "after uninstalling FabEdge, delete its GlobalService objects: kubectl delete"
              + " globalservices -A -l 'app.kubernetes.io/managed-by!=selvedge-imports'");
    }
    if (hasForeignObjects || ofKind("Service").findAny().isPresent()) {
      steps.add(
          "replace the block 'global' in the CoreDNS configuration with the block from"
              + " docs/concepts/dns.md");
    }
    return steps;
  }

  /** Returns the Cluster objects of the members. FabEdge also creates one for the host. */
  private List<ObjectNode> members() {
    return ofKind("Cluster")
        .filter(each -> !isMember && !KubeObjects.name(each).equals(self()))
        .toList();
  }

  private static boolean hasJoined(JsonNode object) {
    return KubeObjects.isTrue(object, "Joined");
  }

  private String self() {
    return intent.fabric().cluster();
  }

  private Stream<ObjectNode> ofKind(String kind) {
    return objects.stream().filter(each -> KubeObjects.kind(each).equals(kind));
  }

  private static SortedSet<Cidr> cidrs(JsonNode list) {
    var cidrs = new TreeSet<Cidr>();
    for (var each : list) {
      try {
        cidrs.add(Cidr.parse(each.asText()));
      } catch (IllegalArgumentException _) {
        // FabEdge does not validate its lists, and an invalid entry overlaps nothing.
      }
    }
    return cidrs;
  }
}
