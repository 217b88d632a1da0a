// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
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

/**
 * Implements {@code selvedge convergence}, which shows which nodes have applied the desired state
 * and how long changes take to propagate.
 */
@Command(
        name = "convergence",
        description = {
            "Show how long configuration changes take to reach each site, and list"
                    + " out-of-date nodes. Two times are shown: until a change is applied to"
                    + " the kernel, and until the tunnels are healthy again.",
            "With CHANGE, show which nodes have applied that change. On an edge"
                    + " node, only that node is shown.",
            "Exits with 1 if a node is out of date or does not respond."
        },
        footer = {
            "  selvedge convergence",
            "For one change, using the ID that 'selvedge apply' printed:",
            "  selvedge convergence 5e1f0c3a -o json"
        })
public final class ConvergenceCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private final FabricQueryClient api;

    @Parameters(
            arity = "0..1",
            paramLabel = "CHANGE",
            description =
                    "ID or ID prefix of one of the last 16 changes, as printed by 'selvedge apply'.")
    private @Nullable String change;

    @Mixin private OutputOption output = new OutputOption();

    public ConvergenceCommand(FabricQueryClient api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        var parameters = new LinkedHashMap<String, String>();
        if (change != null) {
            parameters.put("change", change);
        }
        var answer = new JsonFieldReader(api.query("convergence", parameters));
        output.print(spec.commandLine().getOut(), () -> text(answer), answer::fields);
        boolean converged =
                answer.objects("nodes").stream()
                        .allMatch(node -> node.text("state").equals("healthy"));
        return (converged ? ExitCode.DONE : ExitCode.FAILED).code();
    }

    private String text(JsonFieldReader answer) {
        var sites = answer.objects("sites");
        var nodes = answer.objects("nodes");
        var listed =
                nodes.isEmpty()
                        ? ""
                        : (change == null ? outdatedTable(nodes) : latencyTable(nodes)) + "\n";
        return "%s\n%s%s\n"
                .formatted(sites(sites), listed, summary(answer.object("change"), sites));
    }

    private static TextTable sites(List<JsonFieldReader> sites) {
        var table =
                new TextTable(
                        "SITE",
                        "CONVERGED",
                        "CHANGES",
                        "TO KERNEL P50",
                        "P99",
                        "TO HEALTHY P50",
                        "P99");
        for (var site : sites) {
            var kernel = times(site, "toKernel");
            var toHealthy = times(site, "toHealthy");
            table.row(
                    site.text("site"),
                    "%d of %d".formatted(site.number("healthy"), site.number("nodes")),
                    kernel.text("changes"),
                    percentileCell(kernel, "p50Seconds"),
                    percentileCell(kernel, "p99Seconds"),
                    percentileCell(toHealthy, "p50Seconds"),
                    percentileCell(toHealthy, "p99Seconds"));
        }
        return table;
    }

    private static JsonFieldReader times(JsonFieldReader site, String field) {
        return Objects.requireNonNull(site.object(field), field);
    }

    /**
     * Formats a latency percentile as a table cell. The cell is empty if no change was measured.
     */
    private static String percentileCell(JsonFieldReader times, String field) {
        return times.number("changes") == 0 || times.fields().get(field) != null
                ? seconds(times, field)
                : "> 300 s";
    }

    private static String seconds(JsonFieldReader of, String field) {
        if (!(of.fields().get(field) instanceof Number number)) {
            return "";
        }
        double seconds = number.doubleValue();
        return seconds < 1
                ? Math.round(seconds * 1000) + " ms"
                : String.format(Locale.ROOT, "%.1f s", seconds);
    }

    private static TextTable outdatedTable(List<JsonFieldReader> nodes) {
        var table = new TextTable("NODE", "SITE", "STATE", "DESIRED", "APPLIED", "SINCE", "REASON");
        for (var node : nodes) {
            table.row(
                    node.text("node"),
                    node.text("site"),
                    node.text("state"),
                    node.text("desired"),
                    node.text("applied"),
                    node.time("since"),
                    node.text("why"));
        }
        return table;
    }

    private static TextTable latencyTable(List<JsonFieldReader> nodes) {
        var table =
                new TextTable(
                        "NODE", "SITE", "STATE", "TO KERNEL", "TO HEALTHY", "SINCE", "REASON");
        for (var node : nodes) {
            table.row(
                    node.text("node"),
                    node.text("site"),
                    node.text("state"),
                    seconds(node, "toKernelSeconds"),
                    seconds(node, "toHealthySeconds"),
                    node.time("since"),
                    node.text("why"));
        }
        return table;
    }

    private static String summary(@Nullable JsonFieldReader change, List<JsonFieldReader> sites) {
        if (change == null) {
            return "%d of %d nodes have converged to the desired state"
                    .formatted(
                            sites.stream().mapToLong(site -> site.number("healthy")).sum(),
                            sites.stream().mapToLong(site -> site.number("nodes")).sum());
        }
        var at = change.time("at");
        return "change %s%s: applied and healthy on %d of %d nodes"
                .formatted(
                        change.text("id"),
                        at.isEmpty() ? "" : " from " + at,
                        change.number("healthy"),
                        change.number("nodes"));
    }
}
