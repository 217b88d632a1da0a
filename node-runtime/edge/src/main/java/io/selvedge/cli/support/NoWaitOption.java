// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --no-wait} option. By default, a command waits a few seconds for
 * slow or unresponsive nodes before it prints its result. The option skips the waiting.
 */
public final class NoWaitOption {
    public static final String NAME = "--no-wait";

    /**
     * The time in milliseconds that a command waits for nodes if the option is set. The output
     * should appear within 200 ms, and startup and printing use the rest of that time.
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

    /** Returns a note about the nodes that the option has skipped, or an empty string. */
    public String skippedNodes(JsonFieldReader answer) {
        var pending = answer.texts("pending");
        return waits() || pending.isEmpty()
                ? ""
                : "\ndid not wait for: %s\n".formatted(listNodes(pending));
    }

    /** Returns the names of a few nodes, or the number of many nodes. */
    public static String listNodes(List<String> nodes) {
        return nodes.size() > MAX_LISTED_NODES ? nodes.size() + " nodes" : String.join(", ", nodes);
    }
}
