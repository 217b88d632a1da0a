// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Problem;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The part of the fabric's health that metrics and queries need between two evaluations. Only the
 * node that reads the manifests has it.
 *
 * @param unhealthy the state of each node that is not healthy, by name
 * @param responding the names of the nodes that have a valid observation
 */
public record FabricHealthSummary(
    SortedMap<String, String> unhealthy, List<String> responding, List<Problem> problems) {

  static final FabricHealthSummary NONE =
      new FabricHealthSummary(new TreeMap<>(), List.of(), List.of());

  public boolean isOffline(String node) {
    return "offline".equals(unhealthy.get(node));
  }
}
