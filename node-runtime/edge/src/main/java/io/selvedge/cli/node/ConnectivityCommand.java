// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.NoWaitOption;
import io.selvedge.cli.support.OutputOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The base class of the commands that diagnose connectivity between the pods of two nodes. */
abstract class ConnectivityCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // creating a default value would initialize picocli
    @Spec
    private CommandSpec spec;

    @Mixin private final FabricQueryClient api;

    @Parameters(
            index = "0",
            paramLabel = "A",
            description =
                    "Source node, given by name, by fabric address or by the address of one"
                            + " of its pods. For another cluster, use CLUSTER.NODE, CLUSTER.connector or a pod address.")
    private String from = "";

    @Parameters(
            index = "1",
            paramLabel = "B",
            description = "Destination node, given in the same way as A.")
    private String to = "";

    @Mixin private OutputOption output = new OutputOption();
    @Mixin private NoWaitOption waitOption = new NoWaitOption();

    ConnectivityCommand(FabricQueryClient api) {
        this.api = api;
    }

    /** Formats a response for humans. Every line ends with a newline. */
    abstract String text(JsonFieldReader answer);

    /**
     * Formats the differences between the quick first response and the final response, which
     * includes slow nodes. Returns an empty string if nothing has changed.
     */
    abstract String formatUpdate(JsonFieldReader first, JsonFieldReader last);

    @Override
    public Integer call() throws IOException {
        return print(spec.commandLine().getOut()).code();
    }

    /**
     * Configures this command from arguments that were parsed without picocli to save startup time,
     * and returns the action that runs the command.
     */
    final FastCliArguments.Action answer(FastCliArguments arguments) {
        from = arguments.nodes().getFirst();
        to = arguments.nodes().getLast();
        output = OutputOption.of(arguments.json());
        waitOption = NoWaitOption.of(arguments.noWait());
        return this::print;
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var parameters = new LinkedHashMap<String, String>();
        parameters.put("from", from);
        parameters.put("to", to);
        var first =
                output.isJson() && waitOption.waits()
                        ? new JsonFieldReader(api.query("explain", parameters))
                        : NoWaitOption.quickQuery(api, "explain", parameters);
        output.print(out, () -> text(withNodeNames(first)), first::fields);
        if (output.isJson() || !waitOption.reportPending(out, first)) {
            return code(first);
        }
        var last = new JsonFieldReader(api.query("explain", parameters));
        var update = formatUpdate(withNodeNames(first), withNodeNames(last));
        out.print(
                update.isEmpty()
                        ? "the result above has not changed after waiting for the nodes\n"
                        : update);
        out.flush();
        return code(last);
    }

    /**
     * Returns the exit code for a response. If a node did not respond, the result is unknown and
     * the command does not report success.
     */
    private static ExitCode code(JsonFieldReader answer) {
        if (answer.object("broken") != null) {
            return ExitCode.FAILED;
        }
        return isComplete(answer) ? ExitCode.DONE : ExitCode.UNREACHABLE;
    }

    static boolean isComplete(JsonFieldReader answer) {
        return answer.texts("pending").isEmpty()
                && answer.objects("paths").stream()
                        .allMatch(direction -> direction.text("problem").isEmpty());
    }

    /**
     * Returns the response with the internal identifiers (subjects) of the two nodes replaced by
     * their names.
     */
    private static JsonFieldReader withNodeNames(JsonFieldReader answer) {
        var subjects = answer.texts("subjects");
        return answer.mapStrings(text ->
                text.replace(subjects.getFirst(), answer.text("from"))
                        .replace(subjects.getLast(), answer.text("to")));
    }

    static String title(JsonFieldReader direction) {
        return "%s to %s".formatted(direction.text("from"), direction.text("to"));
    }
}
