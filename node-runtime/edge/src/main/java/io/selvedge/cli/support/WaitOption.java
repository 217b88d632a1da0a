// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import picocli.CommandLine.Option;

/**
 * A picocli mixin with the {@code --no-wait} option. By default, a command first prints the results that are available immediately, and then waits for slow or unresponsive nodes. The option skips the waiting.
 */
public final class WaitOption {
    public static final String NAME = "--no-wait";

    /**
     * The deadline for the preliminary response, in milliseconds. This is what remains of a 200 ms budget after starting the command and printing the output.
     */
    private static final String GLANCE_MILLIS = "50";

    private static final int NAMED_MAX = 5;

    @Option(
            names = NAME,
            description = "Print only the results that are available immediately; do not wait for" + " slow or unresponsive nodes.")
    private boolean hurried;

    /**
     * Creates the option with the given value, without running picocli.
     */
    public static WaitOption of(boolean hurried) {
        var option = new WaitOption();
        option.hurried = hurried;
        return option;
    }

    public boolean waits() {
        return !hurried;
    }

    /**
     * Sends a query like {@link FabricApi#ask}, but with a short deadline, and returns the results that are available by then.
     */
    public static JsonView glance(
            FabricApi api, String question, SequencedMap<String, String> parameters)
            throws IOException {
        var soon = new LinkedHashMap<>(parameters);
        soon.put("within", GLANCE_MILLIS);
        try {
            return new JsonView(api.ask(question, soon));
        } catch (CommandException refused) {
            // Older releases do not support the deadline parameter. Any other error will recur on
            // the retry.
            return new JsonView(api.ask(question, parameters));
        }
    }

    /**
     * Prints the nodes that have not responded yet, and returns whether the command should wait for them.
     */
    public boolean goesOn(PrintWriter out, JsonView answer) {
        var awaited = answer.texts("pending");
        if (awaited.isEmpty()) {
            return false;
        }
        var whom =
                awaited.size() > NAMED_MAX ? awaited.size() + " nodes" : String.join(", ", awaited);
        out.print(
                (hurried ? "\ndid not wait for: %s\n" : "\nwaiting for %s ...\n\n").formatted(whom));
        out.flush();
        return waits();
    }
}
