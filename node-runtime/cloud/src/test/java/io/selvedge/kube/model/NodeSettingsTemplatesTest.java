// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.model.OperatorInputs.AgentPodSettings;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how {@code nodeSettings} reach the pods of a DaemonSet. */
class NodeSettingsTemplatesTest {
  private final AgentPodSettings workloads =
      new AgentPodSettings(
          new ObjectMapper()
              .readTree(
                  """
                  {"image": "agent", "nodeSettings": [
                    {"settings": {"a": "1 s"}},
                    {"nodeSelector": {"selvedge.io/modem": "lte"}, "settings": {"b": [2]}},
                    {"nodeSelector": {"node-role.kubernetes.io/edge": ""}, "settings": {"c": 3}}]}
                  """),
          1);

  NodeSettingsTemplatesTest() throws IOException {}

  @Test
  void needsNoNodeNamesForAllNodesOrAllEdges() {
    var pod = template(List.of(edge("edge1", "none")));
    assertThat(pod.at("/spec/containers/0/args")).isEmpty();
    assertThat(pod.at("/spec/containers/0/env").findValuesAsText("value"))
        .containsExactly("[{\"a\":\"1 s\"},{\"c\":3}]");
    assertThat(PodTemplates.agent(PodTemplates.CONNECTOR, workloads).findValuesAsText("value"))
        .containsExactly("[{\"a\":\"1 s\"}]");
  }

  @Test
  void listsOnlyTheNameOfEachSelectedNode() {
    var nodes =
        IntStream.range(0, 3_000)
            .mapToObj(i -> edge("edge" + i, i % 3 == 1 ? "none" : "lte"))
            .toList();
    var pod = template(nodes);
    assertThat(pod.at("/spec/containers/0/args").toString()).hasSizeLessThan(2_000 * 9);
    for (var node : nodes) {
      pod.withObject("/spec").put("nodeName", node.name());
      assertThat(AgentPod.of(pod).arguments())
          .isEqualTo(PodTemplates.arguments(node, workloads))
          .isEqualTo(
              node.labels().containsValue("lte")
                  ? List.of("selvedge.settings=[{\"a\":\"1 s\"},{\"b\":[2]},{\"c\":3}]")
                  : List.of());
    }
  }

  private ObjectNode template(List<NodeFacts> nodes) {
    var template = PodTemplates.agent(PodTemplates.EDGE, workloads);
    return PodTemplates.daemonSet(PodTemplates.EDGE, template, workloads, nodes)
        .withObject("/spec/template");
  }

  private static NodeFacts edge(String name, String modem) {
    var labels = Map.of(NodeManifestParser.EDGE, "true", "selvedge.io/modem", modem);
    return new NodeFacts(
        name, name, Set.of(NodeRole.EDGE), true, "", labels, new TreeMap<>(), List.of(), "", null);
  }
}
