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
        var reply = new UntrustedReply(tree);
        NodeCheckResult.of("a", reply).fields();
        Json.write(Json.fromTree(tree, PathExplanation.class));
    }
}
