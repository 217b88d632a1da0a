// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.WaitOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The base class of the commands that diagnose connectivity between the pods of two nodes.
 */
abstract class PairCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // creating a default value would initialize picocli
    @Spec
    private CommandSpec spec;

    @Mixin private final FabricApi api;

    @Parameters(
            index = "0",
            paramLabel = "A",
            description = "Source node, given by name, by fabric address or by the address of one" + " of its pods.")
    private String from = "";

    @Parameters(index = "1", paramLabel = "B", description = "Destination node, given in the same way as A.")
    private String to = "";

    @Mixin private OutputOption output = new OutputOption();
    @Mixin private WaitOption patience = new WaitOption();

    PairCommand(FabricApi api) {
        this.api = api;
    }

    /**
     * Formats a response for humans. Every line ends with a newline.
     */
    abstract String text(JsonView answer);

    /**
     * Formats what the final response adds to the preliminary response. Returns an empty string if nothing has changed.
     */
    abstract String news(JsonView first, JsonView last);

    @Override
    public Integer call() throws IOException {
        return print(spec.commandLine().getOut()).code();
    }

    /**
     * Configures this command from fast-path arguments, as picocli would have, and returns the action that runs it.
     */
    final FastPathArgs.Answer answer(FastPathArgs question) {
        from = question.nodes().getFirst();
        to = question.nodes().getLast();
        output = OutputOption.of(question.json());
        patience = WaitOption.of(question.hurried());
        return this::print;
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var ends = new LinkedHashMap<String, String>();
        ends.put("from", from);
        ends.put("to", to);
        var first =
                output.isJson() && patience.waits()
                        ? new JsonView(api.ask("explain", ends))
                        : WaitOption.glance(api, "explain", ends);
        output.print(out, () -> text(named(first)), first::fields);
        if (output.isJson() || !patience.goesOn(out, first)) {
            return code(first);
        }
        var last = new JsonView(api.ask("explain", ends));
        var news = news(named(first), named(last));
        out.print(news.isEmpty() ? "the result has not changed\n" : news);
        out.flush();
        return code(last);
    }

    /**
     * Returns the exit code for a response. If a node did not respond, the result is unknown and the command does not report success.
     */
    private static ExitCode code(JsonView answer) {
        if (answer.object("broken") != null) {
            return ExitCode.FAILED;
        }
        return isWhole(answer) ? ExitCode.DONE : ExitCode.UNREACHABLE;
    }

    static boolean isWhole(JsonView answer) {
        return answer.texts("pending").isEmpty()
                && answer.objects("paths").stream().allMatch(way -> way.text("problem").isEmpty());
    }

    /**
     * Returns the response with the record subjects of both nodes replaced by the node names.
     */
    private static JsonView named(JsonView answer) {
        var subjects = answer.texts("subjects");
        return answer.with(text ->
                text.replace(subjects.getFirst(), answer.text("from"))
                        .replace(subjects.getLast(), answer.text("to")));
    }

    static String title(JsonView way) {
        return "%s to %s".formatted(way.text("from"), way.text("to"));
    }
}
