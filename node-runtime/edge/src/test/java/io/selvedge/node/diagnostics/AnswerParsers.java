// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

/**
 * Exposes the parsers for diagnostic replies from other nodes to the fuzzer.
 */
public final class AnswerParsers {
    private AnswerParsers() {}

    public static void read(String answer) {
        var _ = PeerRequest.parse(answer);
        var told = UntrustedReply.parse(answer);
        NodeCheckResult.of("a", told).fields();
        ApplyTimes.of(told, 0).fields(0);
        PathExplanation.of("a", "b", told).fields();
    }
}
