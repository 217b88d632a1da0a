// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.paths.PathHealth;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * A fake Kubernetes cluster with scripted node reports, for status tests. It declares the connector
 * node0 and the edges node1 to node3, all members of the Community line-1. Every node reports
 * healthy tunnels unless a test changes its report.
 */
final class FakeReportingFabric {
  private final ObservedFabric nodes =
      new ObservedFabric()
          .add("node0", "node0", Trait.CONNECTOR)
          .add("node1", "node1", Trait.EDGE, "node0")
          .add("node2", "node2", Trait.EDGE, "node0", "node1")
          .add("node3", "node3", Trait.EDGE, "node0", "node1", "node2");
  private final Map<String, IntentSourceReadResult.Snapshot> objects = new TreeMap<>();
  private Set<String> propagatedMembers = Set.of("node0", "node1", "node2", "node3");

  private boolean hasWorkloads;

  FakeReportingFabric() {
    add("fabrics/beijing", SampleManifests.fabricOf(-1));
    for (int i = 0; i < 4; i++) {
      var all = SampleManifests.fabricOf(i);
      add("nodes/node" + i, all.substring(all.lastIndexOf("---")));
    }
    declareMembers("beijing.connector", "beijing.node1", "beijing.node2", "beijing.node3");
  }

  /** Adds an object in parsed form without line numbers, as an API server provides it. */
  @SuppressWarnings("unchecked") // all manifests in these tests are maps
  void add(String path, String manifest) {
    var yaml = new Load(LoadSettings.builder().build());
    objects.put(path, ManifestReader.read(path, (Map<String, ?>) yaml.loadFromString(manifest)));
  }

  void declareMembers(String... members) {
    add(
        "communities/line-1",
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: line-1 }
        spec: { members: [%s] }
        """
            .formatted(String.join(", ", members)));
  }

  void addWorkloads() {
    hasWorkloads = true;
  }

  void setPropagatedMembers(String... members) {
    propagatedMembers = Set.of(members);
  }

  /** Returns the observations of the nodes, which a test may change. */
  ObservedFabric nodes() {
    return nodes;
  }

  /** Sets a node's report: all of its tunnels work, except those to the given peers. */
  void report(String node, String... failedPeers) {
    nodes.source(node, NodeObservation.Source.QUERY);
    for (var peer : nodes.peers(node)) {
      nodes.end(
          node, peer, List.of(failedPeers).contains(peer) ? TunnelState.DOWN : TunnelState.HEALTHY);
    }
  }

  /** Adds a fault that a node has found on itself. */
  void blame(String node, String code, String cause) {
    nodes.problem(node, PathHealth.DEGRADED, Problem.error(cause).withCode(code));
  }

  void makeUnresponsive(String node) {
    nodes.source(node, NodeObservation.Source.NO_RESPONSE);
  }

  /**
   * Returns the declarations of the object at the path, or an empty result if the object does not
   * exist.
   */
  IntentSourceReadResult.Snapshot declaredBy(String path) {
    return objects.getOrDefault(path, new IntentSourceReadResult.Snapshot(List.of(), List.of()));
  }

  IntentSourceReadResult.Snapshot declared() {
    return new IntentSourceReadResult.Snapshot(
        objects.values().stream().flatMap(each -> each.declarations().stream()).toList(),
        objects.values().stream().flatMap(each -> each.rejections().stream()).toList());
  }

  IntentLoadResult assemble() {
    return IntentAssembler.assemble("kubernetes", declared(), LastGoodManifestObjects.EMPTY);
  }

  IntentWithErrors desired() {
    return IntentWithErrors.of(declared(), assemble());
  }

  KubeStatusConditionCalculator calculator() {
    var members = Map.of("line-1", List.copyOf(propagatedMembers));
    return new KubeStatusConditionCalculator(
        desired(),
        objects.keySet(),
        nodes.health().with(List.of(), members),
        nodes.inputs().rollout());
  }

  /**
   * Returns the computed status conditions of the object at the path, such as {@code nodes/node1}.
   */
  SortedMap<ConditionType, StatusCondition> conditions(String path) {
    return calculator().of(object(path, Map.of()));
  }

  StatusCondition healthCondition(String path) {
    var condition = conditions(path).get(ConditionType.HEALTHY);
    if (condition == null) {
      throw new AssertionError("no Healthy condition for " + path);
    }
    return condition;
  }

  /**
   * Returns the object at the path as an API server provides it.
   *
   * @param status the object's current status, or null if it has none
   */
  ObservedKubeObject object(String path, @Nullable Map<String, Object> status) {
    var plural = path.substring(0, path.indexOf('/'));
    var kind =
        Stream.of(IntentObjectKind.values())
            .filter(each -> each.plural().equals(plural))
            .findFirst()
            .orElseThrow();
    var object = new GenericKubernetesResource();
    object.setMetadata(
        new ObjectMetaBuilder()
            .withName(path.substring(plural.length() + 1))
            .withUid("uid of " + path)
            .withGeneration(plural.equals("nodes") ? null : 7L)
            .build());
    var fields = new HashMap<String, Object>();
    if (kind == IntentObjectKind.FABRIC && hasWorkloads) {
      fields.put("spec", Map.of("workloads", Map.of("image", "edge:2")));
    }
    if (status != null) {
      fields.put("status", status);
    }
    object.setAdditionalProperties(fields);
    return ObservedKubeObject.of(kind, object, declaredBy(path));
  }
}
