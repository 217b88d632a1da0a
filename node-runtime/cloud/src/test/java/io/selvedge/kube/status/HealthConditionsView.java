// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.status.RolloutReport;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The Healthy conditions for the nodes node0, node1 and so on, for tests in other packages. */
public record HealthConditionsView(String fabric, String fabricMessage, Map<String, String> nodes) {

  /** Returns the status of each condition as TRUE, FALSE or UNKNOWN. */
  public static HealthConditionsView of(FabricHealth health) {
    var fabric = new FakeReportingFabric();
    for (int node = 4; node < health.nodes().size(); node++) {
      fabric.add("nodes/node" + node, SampleManifests.node(node));
    }
    var calculator =
        new KubeStatusConditionCalculator(fabric.desired(), Set.of(), health, RolloutReport.NONE);
    Function<String, StatusCondition> condition =
        path ->
            Objects.requireNonNull(
                calculator.of(fabric.object(path, Map.of())).get(ConditionType.HEALTHY));
    var whole = condition.apply("fabrics/beijing");
    return new HealthConditionsView(
        whole.status().name(),
        whole.message(),
        health.nodes().stream()
            .map(NodeHealth::node)
            .collect(
                Collectors.toMap(
                    node -> node, node -> condition.apply("nodes/" + node).status().name())));
  }
}
