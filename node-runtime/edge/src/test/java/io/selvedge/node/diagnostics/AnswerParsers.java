// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;
import java.util.List;
import java.util.Map;

/** Exposes the parsers for diagnostic replies from other nodes to the fuzzer. */
public final class AnswerParsers {
  private AnswerParsers() {}

  public static void read(String text) {
    var _ = PeerDiagnosticsRequest.parse(text);
    var tree = Json.parseUntrusted(text);
    try {
      var reply = Json.fromTree(tree, NodeObservation.class).sanitized();
      var nodes =
          List.of(
              HealthModelInputs.Node.of("a", "a", List.of("edge")),
              HealthModelInputs.Node.of("b", "b", List.of("connector")));
      Json.write(
          HealthModel.evaluate(
              HealthModelInputs.recorded(nodes, Map.of("a", reply), Map.of(), Map.of())));
      return;
    } catch (IllegalArgumentException otherReply) {
      /* The text may be a path instead. */
    }
    Json.write(Json.fromTree(tree, PathExplanation.class));
  }
}
