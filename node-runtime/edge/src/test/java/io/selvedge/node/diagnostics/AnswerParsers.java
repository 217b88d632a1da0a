// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

/** Exposes the parsers for diagnostic replies from other nodes to the fuzzer. */
public final class AnswerParsers {
    private AnswerParsers() {}

    public static void read(String text) {
        var _ = PeerRequest.parse(text);
        var reply = UntrustedReply.parse(text);
        NodeCheckResult.of("a", reply).fields();
        PathExplanation.of("a", "b", reply).fields();
    }
}
