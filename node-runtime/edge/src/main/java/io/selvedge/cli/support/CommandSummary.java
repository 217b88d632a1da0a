// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.PrintWriter;

/** What a command that changed something tells: what it did, and what comes next. */
public final class CommandSummary {
    private CommandSummary() {}

    public static void print(PrintWriter out, String done, String... next) {
        out.println(done);
        next(out, next);
    }

    /** More of what comes next. */
    public static void next(PrintWriter out, String... next) {
        for (var line : next) {
            out.println("  - " + line);
        }
        out.flush();
    }
}
