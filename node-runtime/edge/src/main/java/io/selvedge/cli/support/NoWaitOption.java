// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --no-wait} option. By default, a command first prints the results
 * that are available immediately, and then waits for slow or unresponsive nodes. The option skips
 * the waiting.
 */
public final class NoWaitOption {
    public static final String NAME = "--no-wait";

    /**
     * The time in milliseconds that a command waits for nodes before it prints its first results.
     * The first output should appear within 200 ms, and startup and printing use the rest of that
     * time.
     */
    private static final String QUICK_DEADLINE_MILLIS = "50";

    private static final int MAX_LISTED_NODES = 5;

    @Option(
            names = NAME,
            description =
                    "Print only the results that are available immediately; do not wait for"
                            + " slow or unresponsive nodes.")
    private boolean noWait;

    /** Creates the option with the given value, without running picocli. */
    public static NoWaitOption of(boolean noWait) {
        var option = new NoWaitOption();
        option.noWait = noWait;
        return option;
    }

    public boolean waits() {
        return !noWait;
    }

    /**
     * Sends a query like {@link FabricQueryClient#query}, but with a short deadline, and returns
     * the results that are available by then.
     */
    public static JsonFieldReader quickQuery(
            FabricQueryClient api, String question, SequencedMap<String, String> parameters)
            throws IOException {
        var withDeadline = new LinkedHashMap<>(parameters);
        withDeadline.put("within", QUICK_DEADLINE_MILLIS);
        try {
            return new JsonFieldReader(api.query(question, withDeadline));
        } catch (CommandException rejected) {
            // Retry without the deadline parameter, which older releases reject. If the error had
            // another cause, the retry fails with the same error.
            return new JsonFieldReader(api.query(question, parameters));
        }
    }

    /**
     * Prints the nodes that have not responded yet, and returns whether the command should wait for
     * them.
     */
    public boolean reportPending(PrintWriter out, JsonFieldReader answer) {
        var pending = answer.texts("pending");
        if (pending.isEmpty()) {
            return false;
        }
        var nodes =
                pending.size() > MAX_LISTED_NODES
                        ? pending.size() + " nodes"
                        : String.join(", ", pending);
        out.print(
                (noWait ? "\ndid not wait for: %s\n" : "\nwaiting for %s ...\n\n")
                        .formatted(nodes));
        out.flush();
        return waits();
    }
}
