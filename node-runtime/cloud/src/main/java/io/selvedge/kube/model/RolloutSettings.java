// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.model.LabelSelector;
import java.util.TreeMap;

/**
 * The settings in a Fabric's {@code spec.workloads.rollout}, which its CRD validates.
 *
 * @param maxUnavailable a number of nodes or a percentage, like {@code maxFailed}
 * @param canary selects the nodes that are updated first; if empty, any one node is the canary
 */
public record RolloutSettings(
    String maxUnavailable, String maxFailed, LabelSelector canary, int canarySeconds) {

  public static RolloutSettings of(JsonNode rollout) {
    var labels = new TreeMap<String, String>();
    rollout.path("canary").forEachEntry((key, value) -> labels.put(key, value.asText()));
    return new RolloutSettings(
        rollout.path("maxUnavailable").asText("10%"),
        rollout.path("maxFailed").asText("0"),
        LabelSelector.of(labels),
        rollout.path("canarySeconds").asInt(30));
  }

  boolean hasCanaryLabels() {
    return !canary.requirements().isEmpty();
  }

  /** Converts a limit to a number of nodes. A percentage is rounded down. */
  static int count(String limit, int nodes) {
    return limit.endsWith("%")
        ? nodes * Integer.parseInt(limit.replace("%", "")) / 100
        : Integer.parseInt(limit);
  }
}
