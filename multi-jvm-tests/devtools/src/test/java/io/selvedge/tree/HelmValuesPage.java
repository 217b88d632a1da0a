// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Generates the reference of the Helm values from the chart's values file and schema. */
final class HelmValuesPage {
  private static final Path CHART = SourceTree.ROOT.resolve("deploy/chart");
  private static final Pattern ENTRY = Pattern.compile("( *)(\\w+): ?(.*)");

  private HelmValuesPage() {}

  static String render() throws IOException {
    var tables =
        new OptionTables("Value")
            .section("Cluster", "cluster\\..*")
            .section("Images and pods", "(image|agent|cloudAgent|connector|strongswan|cni)\\..*")
            .section("Rolling updates", "rollout\\..*")
            .section("DNS", "dns\\..*")
            .section("Monitoring", "(monitoring|console)\\..*")
            .section("Other values", ".*");
    var documented = readValues(tables);
    var restricted = new ArrayList<String>();
    var ignored = new ArrayList<String>();
    var schema = new ObjectMapper().readTree(CHART.resolve("values.schema.json").toFile());
    for (var group : schema.get("properties").properties()) {
      if (group.getValue().path("$ref").asText().endsWith("ofFabEdge")) {
        ignored.add("`%s.*`".formatted(group.getKey()));
      }
      for (var value : group.getValue().path("properties").properties()) {
        var key = group.getKey() + "." + value.getKey();
        if (value.getValue().path("$ref").asText().endsWith("ofFabEdge")) {
          ignored.add("`" + key + "`");
        } else if (!documented.contains(key)) {
          restricted.add("`" + key + "`");
        }
      }
    }
    return """
    # Helm values

    Set these values with `--set` or `--values` of `selvedge install`, `selvedge upgrade` or Helm.
    The chart rejects unknown values. [Customize an installation](../how-to/install.md) has examples.

    %s## FabEdge values

    The values above that also exist in FabEdge have the same meaning. Unlike in FabEdge, DNS and Services
    are enabled by default, and outgoing traffic is always masqueraded. Other keys of `agent.args` have no effect.

    The chart accepts only FabEdge's defaults for %s. For any other value, it prints the fix.

    The chart ignores %s.
    """
        .formatted(tables.render(), String.join(", ", restricted), String.join(", ", ignored));
  }

  /** Adds the values to the tables, and returns their keys. The file has two levels of keys. */
  private static List<String> readValues(OptionTables tables) throws IOException {
    var keys = new ArrayList<String>();
    var comment = new ArrayList<String>();
    var group = "";
    for (var line : Files.readAllLines(CHART.resolve("values.yaml"))) {
      var entry = ENTRY.matcher(line);
      if (line.strip().startsWith("#")) {
        comment.add(line.strip().substring(1));
        continue;
      }
      if (entry.matches() && entry.group(3).isEmpty()) {
        group = entry.group(2) + ".";
      } else if (entry.matches()) {
        keys.add((entry.group(1).isEmpty() ? "" : group) + entry.group(2));
        tables.add(keys.getLast(), entry.group(3), comment);
      }
      comment.clear();
    }
    return keys;
  }
}
