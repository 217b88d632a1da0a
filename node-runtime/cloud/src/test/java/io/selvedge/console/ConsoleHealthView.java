// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The health of a fabric as the console shows it, for tests in other packages. */
public record ConsoleHealthView(Map<String, NodeHealth.State> nodes, List<String> problems) {

  public static ConsoleHealthView of(FabricStatusWithHealth evaluated) {
    var snapshot =
        new ConsoleSnapshot(evaluated, new ConsoleSnapshot.LiveFacts(Map.of(), Map.of(), null));
    return new ConsoleHealthView(
        snapshot.nodes().stream().collect(Collectors.toMap(row -> row.name(), row -> row.state())),
        ConsoleProblem.of(evaluated.health(), snapshot, Instant.EPOCH).stream()
            .map(ConsoleProblem::title)
            .toList());
  }
}
