// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.KubeObjects;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostResolver;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.FabEdgeRollbackPod;
import io.selvedge.model.Immutable;
import io.selvedge.model.Intent;
import io.selvedge.model.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Migrates the edges of a Kubernetes cluster from FabEdge to Selvedge, and rolls them back.
 *
 * <p>A Node label determines the owner: FabEdge's operator manages an edge with the label, and
 * Selvedge's operator manages an edge without it. An interrupted step can be resumed by running it
 * again.
 *
 * @param namespace the namespace in which FabEdge is installed
 */
public record FabEdgeMigration(KubeApiClient cluster, String namespace) {
  private static final String NODES = "/api/v1/nodes/";
  private static final String PODS = "/api/v1/namespaces/selvedge/pods";

  /**
   * Reports what a migration would change, without modifying the cluster. Uses the cluster's
   * Fabric, or the flags of FabEdge's operator if there is no Fabric yet.
   */
  public MigrationReport inspect() throws IOException {
    var operator = operator();
    var topology = new ArrayList<ObjectNode>();
    for (var kind : IntentObjectKind.topologyKinds()) {
      topology.addAll(cluster.list(kind, ""));
    }
    var others = new ArrayList<>(cluster.list(IntentObjectKind.GLOBAL_SERVICE, ""));
    others.addAll(
        cluster.list(
            IntentObjectKind.SERVICE,
            "?labelSelector=" + FabEdgeClusterSetMigration.GLOBAL_LABEL + "%3Dtrue"));
    others.addAll(cluster.list("/apis/apps/v1/namespaces/%s/deployments".formatted(namespace)));
    return report(operator, tunnels(), topology, others);
  }

  /**
   * Builds the report from the objects of a cluster.
   *
   * @param topology the objects of {@link IntentObjectKind#topologyKinds}
   * @param others the GlobalServices, the labeled Services and FabEdge's Deployments
   */
  static MigrationReport report(
      FabEdgeOperatorDeployment operator,
      SortedMap<String, FabEdgeTunnels> tunnels,
      List<ObjectNode> topology,
      List<ObjectNode> others)
      throws IOException {
    var notes = new ArrayList<>(operator.notes());
    var intent = intent(operator, topology, notes);
    var clusters =
        new FabEdgeClusterSetMigration(
            operator.isMember(), intent, Immutable.concat(topology, others));
    var edges =
        intent.nodes().values().stream()
            .filter(node -> MigrationReport.isEdge(intent, node.name()))
            .map(node -> MigrationReport.compare(clusters, node, tunnels.get(node.name())))
            .toList();
    for (var name : tunnels.keySet()) {
      if (!name.equals(FabEdgeTunnels.CONNECTOR) && !MigrationReport.isEdge(intent, name)) {
        notes.add(
            ("FabEdge manages %s, but Selvedge does not treat it as an"
                    + " edge: add the label %s=")
                .formatted(name, NodeManifestParser.EDGE));
      }
    }
    notes.addAll(clusters.notes(tunnels.values()));
    var values = new LinkedHashMap<>(operator.chartValues());
    values.putAll(clusters.chartValues());
    return new MigrationReport(edges, notes, Map.of("cluster", values), clusters.steps());
  }

  /**
   * Labels all FabEdge edges and then restricts FabEdge's operator to labeled nodes. Returns the
   * names of the edges.
   */
  public SortedSet<String> prepare() throws IOException {
    var operator = operator();
    var edges = new TreeSet<>(tunnels().keySet());
    edges.remove(FabEdgeTunnels.CONNECTOR);
    if (!operator.isPrepared()) {
      for (var edge : edges) {
        label(edge, FabEdgeOperatorDeployment.PENDING, true);
      }
      cluster.send("PUT", deployment(), operator.prepared());
    }
    return edges;
  }

  /**
   * Migrates an edge to Selvedge by removing the {@code selvedge.io/migration} label from its Node.
   * FabEdge's operator then stops its agent, and Selvedge's operator starts an agent that takes
   * over the host.
   */
  public void migrate(String node) throws IOException {
    requireMigratable(node);
    cluster.delete(PODS + "/give-back-" + node);
    label(node, null, false);
  }

  /** Throws if {@link #migrate} would reject the edge, and changes nothing. */
  public void requireMigratable(String node) throws IOException {
    requirePrepared();
    fabric();
    var edge =
        inspect().edges().stream()
            .filter(each -> each.name().equals(node))
            .findFirst()
            .orElseThrow(() ->
                new IOException(
                    ("edge %s not found: run 'selvedge migrate inspect'" + " to list the edges")
                        .formatted(node)));
    if (!edge.keepsPodCidrs()) {
      throw new IOException("cannot migrate %s: %s".formatted(node, edge.differences().getFirst()));
    }
  }

  /**
   * Starts rolling an edge back to FabEdge. Selvedge's operator stops its agent, a rollback pod
   * cleans up the host, and FabEdge's agent starts afterwards.
   */
  public void rollBack(String node) throws IOException {
    requireMigrated(node);
    var pod = FabEdgeRollbackPod.forNode(node, fabric().at("/spec/workloads"));
    label(node, "returning", false);
    if (cluster.get(PODS + "/" + KubeObjects.name(pod)).isMissingNode()) {
      cluster.send("POST", PODS, pod);
    }
  }

  /** Throws if {@link #rollBack} would reject the edge, and changes nothing. */
  public void requireMigrated(String node) throws IOException {
    requirePrepared();
    fabric();
    if (!cluster.get(NODES + node).at("/metadata/annotations").has(NodeManifestParser.MIGRATION)) {
      throw new IOException("cannot roll back %s: FabEdge never managed this node".formatted(node));
    }
  }

  /**
   * Returns a description of what a migrating node is still waiting for, or null once its agent is
   * ready.
   */
  public @Nullable String pollMigration(String node) throws IOException {
    var pods =
        cluster.list(
            PODS + "?labelSelector=selvedge.io/placement&fieldSelector=spec.nodeName%3D" + node);
    pods.removeIf(AgentPod::isMirror);
    if (pods.isEmpty()) {
      return "the Selvedge agent pod to be created";
    }
    var pod = AgentPod.of(pods.getFirst());
    boolean ready = pods.getFirst().at("/status/containerStatuses/0/ready").asBoolean();
    return ready
        ? null
        : pod.phase() == AgentPod.Phase.RUNNING
            ? "%s to become ready".formatted(pod.name())
            : describe(pod);
  }

  /**
   * Returns a description of what a rollback is still waiting for. Once the rollback pod has
   * succeeded, hands the node to FabEdge, deletes the pod and returns null.
   */
  public @Nullable String pollRollback(String node) throws IOException {
    var path = PODS + "/give-back-" + node;
    var pod = cluster.get(path);
    if (AgentPod.isMirror(pod)) {
      throw new IOException(
          "the pod give-back-%s was created by the kubelet of %s and cannot be trusted; check that node"
              .formatted(node, AgentPod.of(pod).node()));
    }
    if (pod.at("/status/phase").asText().equals("Succeeded")) {
      label(node, FabEdgeOperatorDeployment.PENDING, false);
      cluster.delete(path);
      return null;
    }
    return describe(AgentPod.of(pod));
  }

  private static String describe(AgentPod pod) {
    return pod.name() + (pod.failure().isEmpty() ? "" : " (%s)".formatted(pod.failure()));
  }

  private static Intent intent(
      FabEdgeOperatorDeployment operator, List<ObjectNode> topology, List<String> notes)
      throws IOException {
    var objects = new ArrayList<ObjectNode>();
    for (var object : topology) {
      var copy = object.deepCopy();
      if (KubeObjects.kind(copy).equals("Cluster")) {
        // FabEdgeClusterSetMigration checks these CIDRs, so that an overlap still gives a
        // report.
        copy.withObject("/spec").remove("cidrs");
      }
      objects.add(copy);
    }
    if (objects.stream().noneMatch(object -> KubeObjects.kind(object).equals("Fabric"))) {
      var connector =
          objects.stream()
              .filter(object -> object.at("/metadata/labels").has(IntentAssembler.CONNECTOR_LABEL))
              .findFirst()
              .orElseThrow(() ->
                  new IOException(
                      "no Node has the label "
                          + IntentAssembler.CONNECTOR_LABEL
                          + ": add it to the connector node"));
      objects.add(operator.fabric(KubeObjects.name(connector)));
    }
    var declared = new ArrayList<IntentSourceReadResult.Snapshot>();
    for (var object : objects) {
      var kind = KubeObjects.kind(object).toLowerCase(Locale.ROOT);
      declared.add(ManifestReader.read(kind + "/" + KubeObjects.name(object), object.toString()));
    }
    var result =
        EffectiveIntentBuilder.assembleWithoutFallback(
            "the cluster", IntentSourceReadResult.Snapshot.concat(declared), HostResolver.system());
    var errors = Texts.of(result.errors());
    if (result instanceof IntentResult.Loaded loaded) {
      notes.addAll(errors);
      return loaded.intent();
    }
    throw new IOException(
        "Selvedge would reject the objects of this cluster: " + String.join("; ", errors));
  }

  /**
   * Sets the migration label of a Node, or removes it if the value is null.
   *
   * @param markOrigin whether to also add an annotation which records that FabEdge managed the node
   */
  private void label(String name, @Nullable String value, boolean markOrigin) throws IOException {
    if (!(cluster.get(NODES + name) instanceof ObjectNode node)) {
      throw new IOException("Node " + name + " does not exist in this cluster");
    }
    if (markOrigin) {
      node.withObject("/metadata/annotations").put(NodeManifestParser.MIGRATION, "from-fabedge");
    }
    var labels = node.withObject("/metadata/labels");
    if (value == null) {
      labels.remove(NodeManifestParser.MIGRATION);
    } else {
      labels.put(NodeManifestParser.MIGRATION, value);
    }
    cluster.send("PUT", NODES + name, node);
  }

  private void requirePrepared() throws IOException {
    if (!operator().isPrepared()) {
      throw new IOException(
          "FabEdge's operator still manages all edges: run 'selvedge" + " migrate prepare' first");
    }
  }

  private JsonNode fabric() throws IOException {
    return cluster.list(IntentObjectKind.FABRIC, "").stream()
        .filter(fabric -> fabric.path("spec").has("workloads"))
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                "Selvedge is not installed in this cluster: install" + " its Helm chart"));
  }

  private FabEdgeOperatorDeployment operator() throws IOException {
    if (cluster.get(deployment()) instanceof ObjectNode deployment) {
      return new FabEdgeOperatorDeployment(deployment);
    }
    throw new IOException(
        ("Deployment fabedge-operator not found in namespace %s: specify"
                + " FabEdge's namespace with --namespace")
            .formatted(namespace));
  }

  private String deployment() {
    return "/apis/apps/v1/namespaces/%s/deployments/fabedge-operator".formatted(namespace);
  }

  private SortedMap<String, FabEdgeTunnels> tunnels() throws IOException {
    var all = new TreeMap<String, FabEdgeTunnels>();
    for (var map : cluster.list("/api/v1/namespaces/%s/configmaps".formatted(namespace))) {
      var tunnels = FabEdgeTunnels.fromConfigMap(map);
      if (tunnels != null) {
        all.put(tunnels.name(), tunnels);
      }
    }
    return all;
  }
}
