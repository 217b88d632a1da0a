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

/** A command that tells how packets of one node's pods fare on their way to another's. */
abstract class PairCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // making one would start picocli
    @Spec
    private CommandSpec spec;

    @Mixin private final FabricApi api;

    @Parameters(
            index = "0",
            paramLabel = "A",
            description = "A node by its name or fabric address, or a pod on it by its address.")
    private String from = "";

    @Parameters(index = "1", paramLabel = "B", description = "The other one.")
    private String to = "";

    @Mixin private OutputOption output = new OutputOption();
    @Mixin private WaitOption patience = new WaitOption();

    PairCommand(FabricApi api) {
        this.api = api;
    }

    /** What people are shown, in lines that end. */
    abstract String text(JsonView answer);

    /** The same of what a later answer adds; empty for nothing. */
    abstract String news(JsonView first, JsonView last);

    @Override
    public Integer call() throws IOException {
        return print(spec.commandLine().getOut()).code();
    }

    /** What it would do, had picocli read that question. */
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
        out.print(news.isEmpty() ? "that has changed nothing\n" : news);
        out.flush();
        return code(last);
    }

    /** Where an end is silent nobody knows that all is well. */
    private static ExitCode code(JsonView answer) {
        if (answer.object("broken") != null) {
            return ExitCode.FAILED;
        }
        return isWhole(answer) ? ExitCode.DONE : ExitCode.UNREACHABLE;
    }

    static boolean isWhole(JsonView answer) {
        return answer.texts("awaited").isEmpty()
                && answer.objects("ways").stream().allMatch(way -> way.text("problem").isEmpty());
    }

    /** The same with both nodes by their names, wherever records tell of subjects. */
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
