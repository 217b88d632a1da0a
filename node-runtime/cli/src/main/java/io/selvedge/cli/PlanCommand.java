// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ProposedChange;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.dryrun.DryRunResult;
import io.selvedge.dryrun.DryRunResult.ResourceChange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge plan --what-if}, which previews the effect of a manifest change on
 * each node.
 */
@Command(
        name = "plan",
        description = {
            "Preview the tunnels, routes and rules that a manifest change would add"
                    + " or remove on each node.",
            "Shows the reason for each change. Nothing is applied."
        },
        footer = {
            "  selvedge plan --what-if communities.yaml",
            "  selvedge plan edge1 --what-if communities.yaml -o json"
        })
final class PlanCommand implements Callable<Integer> {
    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private ManifestSourceOptions manifests = new ManifestSourceOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "NODE",
            description = "Show only this node (default: all affected nodes).")
    private @Nullable String node;

    @Option(
            names = "--what-if",
            required = true,
            paramLabel = "PATH",
            description = "Manifest file, or directory of manifests, to preview.")
    private Path path = Path.of("");

    @Mixin private OutputOption output = new OutputOption();

    @Override
    public Integer call() throws IOException {
        var proposal = ProposedChange.preview(manifests.location(), path, null);
        var forecast = proposal.forecast();
        var changesByNode = forecast.resourceChanges();
        if (node != null) {
            if (!proposal.hasNode(node)) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "node '%s' not found; to list the nodes, run: selvedge get node"
                                .formatted(node));
            }
            changesByNode = new TreeMap<>(changesByNode);
            changesByNode.keySet().retainAll(List.of(node));
        }
        var shown = changesByNode;
        output.print(
                spec.commandLine().getOut(),
                () -> text(forecast, shown),
                () -> document(forecast, shown));
        return ExitCode.DONE.code();
    }

    private static String text(
            DryRunResult forecast, SortedMap<String, List<ResourceChange>> changesByNode) {
        var text = new StringBuilder();
        changesByNode.forEach((name, changes) -> {
            var table = new TextTable("", "COMPONENT", "RESOURCE", "REASON");
            for (var change : changes) {
                var records = change.records();
                table.row(
                        change.action().sign(),
                        change.part(),
                        change.resource(),
                        records.isEmpty()
                                ? change.reason()
                                : "%s (%s)".formatted(change.reason(), String.join(", ", records)));
            }
            var enrolled = forecast.unenrolled().contains(name) ? ", after enrollment" : "";
            text.append("%s%s\n%s\n".formatted(name, enrolled, table));
        });
        forecast.problems().forEach(each -> text.append("! %s\n".formatted(each)));
        return text.append(changesByNode.isEmpty() ? "no changes on any host" : forecast.summary())
                .append('\n')
                .toString();
    }

    private static Map<String, Object> document(
            DryRunResult forecast, SortedMap<String, List<ResourceChange>> changesByNode) {
        var nodes = new ArrayList<Map<String, Object>>();
        changesByNode.forEach((name, changes) -> {
            var resources = new ArrayList<Map<String, Object>>();
            for (var change : changes) {
                var fields = DiffCommand.fields(change.action());
                fields.put("part", change.part());
                fields.put("resource", change.resource());
                fields.put("why", change.reason());
                fields.put("records", change.records());
                resources.add(fields);
            }
            var fields = new LinkedHashMap<String, Object>();
            fields.put("name", name);
            fields.put("enrolled", !forecast.unenrolled().contains(name));
            fields.put("resources", resources);
            nodes.add(fields);
        });
        return Map.of("nodes", nodes, "problems", forecast.problems());
    }
}
