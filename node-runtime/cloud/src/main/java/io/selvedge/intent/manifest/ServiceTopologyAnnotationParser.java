// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ManifestError;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.model.TextFormatting;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Translates the Service annotations with which edge frameworks restrict traffic to nearby pods.
 * Selvedge does not know the frameworks' node groups, so it uses the site instead and reports that.
 */
final class ServiceTopologyAnnotationParser {
  /** The annotations of OpenYurt, SuperEdge and KubeEdge. */
  private static final List<String> ANNOTATIONS =
      List.of("openyurt.io/topologyKeys", "topologyKeys", "apps.kubeedge.io/service-topology");

  /** The topology keys that have an exact equivalent. */
  private static final Map<String, TopologyLevel> LEVELS =
      Map.ofEntries(
          Map.entry("kubernetes.io/hostname", TopologyLevel.NODE),
          Map.entry(NodeIntent.SITE, TopologyLevel.SITE),
          Map.entry(NodeIntent.ZONE, TopologyLevel.ZONE),
          Map.entry(NodeIntent.REGION, TopologyLevel.REGION),
          Map.entry("*", TopologyLevel.ALL),
          Map.entry("range-all-nodes", TopologyLevel.ALL));

  /** Matches a key in a plain value, or in the JSON array that SuperEdge uses. */
  private static final Pattern KEY = Pattern.compile("[^\\s,\"\\[\\]]+");

  private ServiceTopologyAnnotationParser() {}

  /** Returns the topology levels to try in order, or an empty list for no restriction. */
  static List<TopologyLevel> levels(YamlField metadata, Consumer<ManifestError> onIgnored)
      throws ManifestException {
    var annotations = metadata.section("annotations");
    for (var name : ANNOTATIONS) {
      var field = annotations.find(name);
      if (field == null) {
        continue;
      }
      var keys = KEY.matcher(field.text()).results().map(each -> each.group()).toList();
      var levels = new LinkedHashSet<TopologyLevel>();
      keys.forEach(key -> levels.add(LEVELS.getOrDefault(key, TopologyLevel.SITE)));
      if (!LEVELS.keySet().containsAll(keys)) {
        onIgnored.accept(
            field.warning(
                "refers to a group of nodes that Selvedge does not know, so"
                    + " Selvedge uses the client's site instead",
                ("give the nodes of each group the same %s label, and"
                        + " confirm with the annotation %s: %s")
                    .formatted(
                        NodeIntent.SITE,
                        ServiceManifestParser.NEAREST,
                        TextFormatting.join(",", levels))));
      }
      return levels.isEmpty() || levels.getFirst() == TopologyLevel.ALL
          ? List.of()
          : List.copyOf(levels);
    }
    return List.of();
  }
}
