// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.driver.ipsec.EspBackend;
import io.selvedge.model.CommunityNodeSelector;
import io.selvedge.model.LabelSelector;
import io.selvedge.node.settings.HelmSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.constructor.StandardConstructor;

/** Validates the list {@code nodeSettings} with the parser that the nodes use. */
public final class NodeSettingsParser {
  private NodeSettingsParser() {}

  /** Returns the first error in the {@code nodeSettings} of the Helm values, if there is one. */
  public static List<String> errors(Map<String, ?> values) {
    try {
      check(YamlField.of("Helm values", values));
      return List.of();
    } catch (ManifestException invalid) {
      return List.of(invalid.error().toString());
    }
  }

  static void check(YamlField parent) throws ManifestException {
    var forAllNodes = new ObjectMapper().createArrayNode();
    for (var entry : parent.items("nodeSettings")) {
      entry.allowOnly(Set.of("nodeSelector", "settings"));
      var labels = LabelAndSelectorParser.labels(entry, "nodeSelector");
      if (!new CommunityNodeSelector(LabelSelector.of(labels), "").warning().isEmpty()) {
        throw entry
            .section("nodeSelector")
            .fault(
                "uses a label that a node can change",
                "use labels with the prefix selvedge.io/ or node-restriction.kubernetes.io/");
      }
      var settings = entry.get("settings", "settings: { ipsec.backend: userspace }");
      var _ = settings.fields();
      var merged = labels.isEmpty() ? forAllNodes : forAllNodes.deepCopy();
      try {
        merged.addPOJO(
            new StandardConstructor(LoadSettings.builder().build())
                .constructSingleDocument(Optional.of(settings.node())));
        var _ = EspBackend.parse(HelmSettings.validate(merged.toString()).backend());
      } catch (RuntimeException invalid) {
        throw settings.fault(
            String.valueOf(invalid.getMessage()), "see docs/reference/settings.md");
      }
    }
  }
}
