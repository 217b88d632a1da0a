// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.json.Json;

/** Exposes the parsers for diagnostic replies from other nodes to the fuzzer. */
public final class AnswerParsers {
  private AnswerParsers() {}

  public static void read(String text) {
    var _ = PeerRequest.parse(text);
    var tree = Json.parseUntrusted(text);
    try {
      Json.write(Json.fromTree(tree, NodeCheckResult.class).sentBy("a"));
      return;
    } catch (IllegalArgumentException otherReply) {
      /* The text may be a path instead. */
    }
    Json.write(Json.fromTree(tree, PathExplanation.class));
  }
}
