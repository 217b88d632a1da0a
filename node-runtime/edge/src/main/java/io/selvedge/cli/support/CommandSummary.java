// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.PrintWriter;

/**
 * Prints the result of a command that changed something: one line for what was done, followed by a list of next steps.
 */
public final class CommandSummary {
    private CommandSummary() {}

    public static void print(PrintWriter out, String done, String... next) {
        out.println(done);
        next(out, next);
    }

    /**
     * Prints additional next steps as list items.
     */
    public static void next(PrintWriter out, String... next) {
        for (var line : next) {
            out.println("  - " + line);
        }
        out.flush();
    }
}
