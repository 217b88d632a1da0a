// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ClusterTable;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WaitNotice;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge doctor}, which collects and prints the results of every node's health
 * checks.
 */
@Command(
        name = "doctor",
        description = {
            "Run health checks on all nodes and list the problems. Errors are"
                    + " marked with '!'. Warnings, such as traffic that falls back to a"
                    + " relay, are marked with '-'.",
            "On an edge node, only that node is checked. Exits with 1 if there is an error."
        },
        footer = {"  selvedge doctor", "  selvedge doctor -o json"})
public final class DoctorCommand implements Callable<Integer> {
    private static final int MAX_LISTED_NODES = 5;

    @Spec private CommandSpec spec = CommandSpec.create();
    @Mixin private final FabricQueryClient api;
    @Mixin private OutputOption output = new OutputOption();
    @Mixin private WatchOption watch = new WatchOption();

    public DoctorCommand(FabricQueryClient api) {
        this.api = api;
    }

    @Override
    public Integer call() throws IOException {
        return watch.run(spec, output, this::print);
    }

    private JsonFieldReader checks() throws IOException {
        try (var _ = WaitNotice.start("waiting for the nodes to respond")) {
            return new JsonFieldReader(api.get(new DiagnosticsRequest.Checks(null).uri()));
        }
    }

    private ExitCode print(PrintWriter out) throws IOException {
        var answer = checks();
        var nodes = answer.objects("nodes");
        var problems = answer.texts("problems");
        var clusters = ClusterTable.of(answer);
        output.print(
                out, () -> text(nodes, clusters, policyFindings(answer), problems), answer::fields);
        return firstError(answer).isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** Summarizes the first error in the health checks, or returns an empty string. */
    public static String firstError(JsonFieldReader checks) {
        var unhealthy = new TreeSet<>(checks.texts("pending"));
        checks.objects("nodes").stream()
                .filter(node -> !isHealthy(node) || !hasOnlyHealthyTunnels(node))
                .forEach(node -> unhealthy.add(node.text("node")));
        if (!unhealthy.isEmpty()) {
            return "the checks do not pass on "
                    + (unhealthy.size() > MAX_LISTED_NODES
                            ? unhealthy.size() + " nodes"
                            : String.join(", ", unhealthy));
        }
        return Stream.concat(
                        checks.texts("problems").stream(), checks.texts("policyErrors").stream())
                .findFirst()
                .orElse(
                        ClusterTable.of(checks).hasFailure()
                                ? "a remote cluster is unreachable"
                                : "");
    }

    private static boolean isHealthy(JsonFieldReader node) {
        return node.text("health").equals("healthy") && node.flag("current");
    }

    private static boolean hasOnlyHealthyTunnels(JsonFieldReader node) {
        return node.number("healthy") == node.number("tunnels");
    }

    private static String withUnit(JsonFieldReader node, String field, String unit) {
        return node.fields().get(field) instanceof Number value ? value + unit : "";
    }

    private static String policyFindings(JsonFieldReader answer) {
        var findings = new StringBuilder();
        answer.texts("policyErrors").forEach(each -> findings.append("! %s%n".formatted(each)));
        answer.texts("policyWarnings").forEach(each -> findings.append("- %s%n".formatted(each)));
        return findings.toString();
    }

    private static String text(
            List<JsonFieldReader> nodes,
            ClusterTable clusters,
            String policyFindings,
            List<String> problems) {
        var table = new TextTable("NODE", "HEALTH", "TUNNELS", "RECORDS", "RTT", "LOSS");
        var findings = new StringBuilder();
        for (var node : nodes) {
            var name = node.text("node");
            var problem = node.text("problem");
            table.row(
                    name,
                    node.text("health"),
                    problem.isEmpty()
                            ? "%d of %d healthy"
                                    .formatted(node.number("healthy"), node.number("tunnels"))
                            : "",
                    problem.isEmpty() ? node.flag("current") ? "synced" : "outdated" : "",
                    withUnit(node, "roundTripMillis", " ms"),
                    withUnit(node, "lossPercent", "%"));
            findings.append(problem.isEmpty() ? "" : "! %s%n".formatted(problem));
            if (problem.isEmpty() && !node.flag("current")) {
                findings.append(
                        ("! %s: the node has not applied the latest records yet;"
                                        + " this is normal for a few seconds after a change%n")
                                .formatted(name));
            }
            if (node.text("reason").equals("tunnels")) {
                findings.append("! %s: %s%n".formatted(name, node.text("cause")));
            }
            node.texts("errors")
                    .forEach(each -> findings.append("! %s: %s%n".formatted(name, each)));
            node.texts("warnings").stream()
                    .filter(each -> !clusters.contains(each))
                    .forEach(each -> findings.append("- %s: %s%n".formatted(name, each)));
        }
        long healthy = nodes.stream().filter(DoctorCommand::isHealthy).count();
        if (healthy == nodes.size()
                && !nodes.stream().allMatch(DoctorCommand::hasOnlyHealthyTunnels)) {
            findings.append("! not all tunnels are healthy; run 'selvedge doctor' on the peers\n");
        }
        findings.append(clusters.findings()).append(policyFindings);
        problems.forEach(each -> findings.append("! %s%n".formatted(each)));
        return "%s%s%d of %d nodes are healthy%s%n"
                .formatted(
                        table + clusters.table(),
                        findings,
                        healthy,
                        nodes.size(),
                        problems.isEmpty()
                                ? ""
                                : ", but part of the desired state was not accepted;"
                                        + " for details, run: selvedge get");
    }
}
