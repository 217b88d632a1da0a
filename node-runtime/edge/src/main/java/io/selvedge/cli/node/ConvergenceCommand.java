// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricApi;
import io.selvedge.cli.support.JsonView;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Table;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge convergence}: who carries what is wanted, and how long changes take. */
@Command(
        name = "convergence",
        description = {
            "How long changes take on the nodes of each site, until the kernel holds them and until packets",
            "pass again, and who is behind; or who carries one CHANGE. On an edge, of its own node. Ends",
            "with 1 when somebody is behind, or does not answer."
        },
        footer = {
            "  selvedge convergence",
            "Of the change that 'selvedge apply' named:",
            "  selvedge convergence 5e1f0c3a -o json"
        })
public final class ConvergenceCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private final FabricApi api;

    @Parameters(
            arity = "0..1",
            paramLabel = "CHANGE",
            description = "Its id as 'apply' prints it, or how that begins; one of the last 16.")
    private @Nullable String change;

    @Mixin private OutputOption output = new OutputOption();

    public ConvergenceCommand(FabricApi api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        var parameters = new LinkedHashMap<String, String>();
        if (change != null) {
            parameters.put("change", change);
        }
        var answer = new JsonView(api.ask("convergence", parameters));
        output.print(spec.commandLine().getOut(), () -> text(answer), answer::fields);
        boolean all =
                answer.objects("nodes").stream()
                        .allMatch(node -> node.text("state").equals("carries"));
        return (all ? ExitCode.DONE : ExitCode.FAILED).code();
    }

    private String text(JsonView answer) {
        var sites = answer.objects("sites");
        var nodes = answer.objects("nodes");
        var listed = nodes.isEmpty() ? "" : (change == null ? behind(nodes) : timed(nodes)) + "\n";
        return "%s\n%s%s\n".formatted(sites(sites), listed, sum(answer.object("change"), sites));
    }

    private static Table sites(List<JsonView> sites) {
        var table =
                new Table(
                        "SITE",
                        "CARRY",
                        "CHANGES",
                        "TO KERNEL P50",
                        "P99",
                        "UNTIL CARRIES P50",
                        "P99");
        for (var site : sites) {
            var kernel = times(site, "toKernel");
            var carries = times(site, "toCarries");
            table.row(
                    site.text("site"),
                    "%d of %d".formatted(site.number("carrying"), site.number("nodes")),
                    kernel.text("changes"),
                    within(kernel, "p50Seconds"),
                    within(kernel, "p99Seconds"),
                    within(carries, "p50Seconds"),
                    within(carries, "p99Seconds"));
        }
        return table;
    }

    private static JsonView times(JsonView site, String field) {
        return Objects.requireNonNull(site.object(field), field);
    }

    /** An empty cell where nothing was timed. */
    private static String within(JsonView times, String field) {
        return times.number("changes") == 0 || times.fields().get(field) != null
                ? seconds(times, field)
                : "> 300 s";
    }

    private static String seconds(JsonView of, String field) {
        if (!(of.fields().get(field) instanceof Number number)) {
            return "";
        }
        double seconds = number.doubleValue();
        return seconds < 1
                ? Math.round(seconds * 1000) + " ms"
                : String.format(Locale.ROOT, "%.1f s", seconds);
    }

    private static Table behind(List<JsonView> nodes) {
        var table = new Table("NODE", "SITE", "STATE", "WANTS", "CARRIES", "SINCE", "WHY");
        for (var node : nodes) {
            table.row(
                    node.text("node"),
                    node.text("site"),
                    node.text("state"),
                    node.text("wants"),
                    node.text("carries"),
                    node.time("since"),
                    node.text("why"));
        }
        return table;
    }

    private static Table timed(List<JsonView> nodes) {
        var table =
                new Table("NODE", "SITE", "STATE", "TO KERNEL", "UNTIL CARRIES", "SINCE", "WHY");
        for (var node : nodes) {
            table.row(
                    node.text("node"),
                    node.text("site"),
                    node.text("state"),
                    seconds(node, "toKernelSeconds"),
                    seconds(node, "toCarriesSeconds"),
                    node.time("since"),
                    node.text("why"));
        }
        return table;
    }

    private static String sum(@Nullable JsonView change, List<JsonView> sites) {
        if (change == null) {
            return "%d of %d nodes carry what is wanted"
                    .formatted(
                            sites.stream().mapToLong(site -> site.number("carrying")).sum(),
                            sites.stream().mapToLong(site -> site.number("nodes")).sum());
        }
        var at = change.time("at");
        return "change %s%s: %d of %d nodes carry it"
                .formatted(
                        change.text("id"),
                        at.isEmpty() ? "" : " of " + at,
                        change.number("carrying"),
                        change.number("nodes"));
    }
}
