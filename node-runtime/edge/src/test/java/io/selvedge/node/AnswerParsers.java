// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

/** What reads the answers of other nodes, for the fuzzer. */
public final class AnswerParsers {
    private AnswerParsers() {}

    public static void read(String answer) {
        var told = Told.parse(answer);
        Checked.of("a", told).fields();
        Landed.of(told, 0).fields(0);
        Explained.of("a", "b", told).fields();
    }
}
