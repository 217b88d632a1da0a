// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.PolicyIntent;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class OperatorObjectCacheTest {
  private static final Map<String, String> EDGE = Map.of(NodeManifestParser.EDGE, "");

  private final OperatorObjectCache objects = new OperatorObjectCache();
  private final TreeMap<String, Intent.NodeIntent> nodes = new TreeMap<>();
  private final List<Object> examined = new ArrayList<>();

  @Test
  void examinesOnlyTheNodesWhosePlacementCanHaveAProblem() {
    setEdgeWorkloads("Pods");
    setNode("standard", EDGE, "v1.34.3");
    setNode("kubeedge", EDGE, "v1.30.7-kubeedge-v1.20.0");
    setNode("unlabeled", Map.of(), "v1.34.3");

    assertThat(problems()).containsOnlyKeys("unlabeled");
    assertThat(examined).containsExactly("unlabeled");

    setEdgeWorkloads("DaemonSet");
    assertThat(problems()).containsOnlyKeys("kubeedge", "unlabeled");
  }

  @Test
  void forgetsTheProblemOfANodeThatIsLabeledOrDeleted() {
    setEdgeWorkloads("Pods");
    List.of("labeled", "deleted", "unlisted", "unchanged")
        .forEach(name -> setNode(name, Map.of(), "v1.34.3"));
    assertThat(problems()).hasSize(4);

    setNode("labeled", EDGE, "v1.34.3");
    objects.onDelete(IntentObjectKind.NODE, "deleted");
    assertThat(problems()).containsOnlyKeys("unlisted", "unchanged");

    objects.onList(IntentObjectKind.NODE, Set.of("labeled", "unchanged"));
    assertThat(problems()).containsOnlyKeys("unchanged");
  }

  @Test
  void followsTheAddressesOfEdgesUnlessTheirCheckIsOff() {
    setEdgeWorkloads("DaemonSet");
    var status =
        Map.of(
            "nodeInfo",
            Map.of("kubeletVersion", "v1.34.3"),
            "addresses",
            List.of(Map.of("type", "InternalIP", "address", "192.168.1.10")));
    update(IntentObjectKind.NODE, "edge1", EDGE, Map.of("status", status));
    assertThat(objects.warnings(intent())).hasSize(1).isSameAs(objects.warnings(intent()));
    update(IntentObjectKind.NODE, "edge2", EDGE, Map.of("status", status));
    assertThat(objects.warnings(intent())).hasSize(2);
    objects.onDelete(IntentObjectKind.NODE, "edge2");
    assertThat(objects.warnings(intent())).hasSize(1);

    var settings = List.of(Map.of("settings", Map.of("disabled-checks", "kubelet-address")));
    var spec = Map.of("workloads", Map.of("image", "selvedge", "nodeSettings", settings));
    update(IntentObjectKind.FABRIC, "beijing", Map.of(), Map.of("spec", spec));
    assertThat(objects.warnings(intent())).isEmpty();
  }

  private Map<String, String> problems() {
    var noneJoined =
        new AbstractSet<String>() {
          @Override
          public boolean contains(Object name) {
            examined.add(name);
            return false;
          }

          @Override
          public Iterator<String> iterator() {
            return Collections.emptyIterator();
          }

          @Override
          public int size() {
            return 0;
          }
        };
    var texts = new TreeMap<String, String>();
    objects
        .nodeProblems(intent(), noneJoined)
        .forEach((node, problem) -> texts.put(node, problem.toString()));
    return texts;
  }

  private Intent intent() {
    var fabric =
        new Intent.FabricIntent(
            "beijing",
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    return new Intent(
        fabric, nodes, new TreeMap<>(), new TreeMap<>(), ClusterSetIntent.NONE, PolicyIntent.EMPTY);
  }

  private void setEdgeWorkloads(String edges) {
    var spec = Map.of("workloads", Map.of("image", "selvedge", "edges", edges));
    update(IntentObjectKind.FABRIC, "beijing", Map.of(), Map.of("spec", spec));
  }

  private void setNode(String name, Map<String, String> labels, String kubeletVersion) {
    var status = Map.of("nodeInfo", Map.of("kubeletVersion", kubeletVersion));
    update(IntentObjectKind.NODE, name, labels, Map.of("status", status));
    var roles = new TreeSet<>(Set.of(NodeRole.EDGE));
    nodes.put(
        name,
        new Intent.NodeIntent(
            name,
            "",
            roles,
            "",
            "",
            "",
            new TreeSet<>(),
            List.of(),
            new TreeSet<>(),
            CloudToEdgeAccessSettings.PODS_ONLY,
            0));
  }

  private void update(
      IntentObjectKind kind, String name, Map<String, String> labels, Map<String, Object> fields) {
    var object = new GenericKubernetesResource();
    object.setMetadata(
        new ObjectMetaBuilder().withName(name).withUid(name).withLabels(labels).build());
    object.setAdditionalProperties(fields);
    objects.onUpdate(kind, object, new IntentSourceReadResult.Snapshot(List.of(), List.of()));
  }
}
