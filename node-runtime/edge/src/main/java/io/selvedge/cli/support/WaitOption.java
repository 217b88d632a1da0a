// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import picocli.CommandLine.Option;

/**
 * People are told at once what is known, and then what nodes add that are far or silent: unless
 * they do not want to wait for those.
 */
public final class WaitOption {
    public static final String NAME = "--no-wait";

    /** What is left of 200 ms when a command has started, and printed. */
    private static final String GLANCE_MILLIS = "50";

    private static final int NAMED_MAX = 5;

    @Option(
            names = NAME,
            description = "End with what is known at once, without nodes that are far or silent.")
    private boolean hurried;

    /** As if it had been typed, or not. */
    public static WaitOption of(boolean hurried) {
        var option = new WaitOption();
        option.hurried = hurried;
        return option;
    }

    public boolean waits() {
        return !hurried;
    }

    /** As {@link FabricApi#ask}, for what is known at once. */
    public static JsonView glance(
            FabricApi api, String question, SequencedMap<String, String> parameters)
            throws IOException {
        var soon = new LinkedHashMap<>(parameters);
        soon.put("within", GLANCE_MILLIS);
        try {
            return new JsonView(api.ask(question, soon));
        } catch (CommandException refused) {
            // A former release knows no such parameter; any other reason is given again.
            return new JsonView(api.ask(question, parameters));
        }
    }

    /** Says whom an answer lacks; true when they are to be waited for. */
    public boolean goesOn(PrintWriter out, JsonView answer) {
        var awaited = answer.texts("awaited");
        if (awaited.isEmpty()) {
            return false;
        }
        var whom =
                awaited.size() > NAMED_MAX ? awaited.size() + " nodes" : String.join(", ", awaited);
        out.print(
                (hurried ? "\nnot waited for: %s\n" : "\nwaiting for %s ...\n\n").formatted(whom));
        out.flush();
        return waits();
    }
}
