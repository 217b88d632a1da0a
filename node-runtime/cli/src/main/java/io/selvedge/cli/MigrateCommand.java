// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.Table;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.client.ClusterClient;
import io.selvedge.kube.setup.FabEdgeCluster;
import io.selvedge.kube.setup.MigrationReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code selvedge migrate}: from FabEdge to Selvedge, edge by edge (O7). */
@Command(
        name = "migrate",
        description =
                "Take a cluster over from FabEdge, edge by edge and under running pods. See docs/migration.md.",
        footer = {
            "  selvedge migrate inspect",
            "  selvedge migrate prepare",
            "  selvedge migrate take edge1"
        })
final class MigrateCommand extends CommandGroup {
    private static final Duration LOOK = Duration.ofSeconds(1);

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--kubeconfig",
            scope = ScopeType.INHERIT,
            paramLabel = "FILE",
            description = "Of the cluster; else as kubectl finds it.")
    private @Nullable Path kubeconfig;

    @Option(
            names = {"-n", "--namespace"},
            scope = ScopeType.INHERIT,
            paramLabel = "NAME",
            description = "FabEdge's (default: fabedge).")
    private String namespace = "fabedge";

    @Command(
            description =
                    "Tell what Selvedge would do where FabEdge runs, and where they differ. Changes nothing.",
            footer = "  selvedge migrate inspect -o json")
    int inspect(@Mixin OutputOption output) throws IOException {
        try (var cluster = client()) {
            var report = new FabEdgeCluster(cluster, namespace).inspect();
            output.print(
                    out(),
                    () -> text(report),
                    () -> new ObjectMapper().convertValue(report, Map.class));
        }
        return ExitCode.DONE.code();
    }

    @Command(
            description = {
                "Label FabEdge's edges as its own, and have its operator serve no others, so that Selvedge can be",
                "installed beside it. That operator restarts; no tunnel ends."
            },
            footer = "  selvedge migrate prepare")
    int prepare() throws IOException {
        try (var cluster = client()) {
            var edges = new FabEdgeCluster(cluster, namespace).prepare();
            CommandSummary.print(
                    out(),
                    "FabEdge keeps its %d edges, and Selvedge leaves them alone; new ones are Selvedge's"
                            .formatted(edges.size()),
                    "install the chart, with a connector of its own",
                    "then, for each edge: selvedge migrate take NODE");
        }
        return ExitCode.DONE.code();
    }

    @Command(
            description = {
                "Move an edge to Selvedge, with its pod CIDR and its pods, and wait until it carries. Its pods reach",
                "no other node in between."
            },
            footer = {"  selvedge migrate take edge1", "  selvedge migrate take edge1 --back"})
    int take(
            @Parameters(paramLabel = "NODE", description = "Which one.") String node,
            @Option(names = "--back", description = "Give it back to FabEdge.") boolean back,
            @Option(
                            names = "--timeout",
                            defaultValue = "5m",
                            paramLabel = "TIME",
                            converter = DurationArgument.Patience.class,
                            description = "How long to wait (default: ${DEFAULT-VALUE}).")
                    Duration patience)
            throws IOException, InterruptedException {
        try (var cluster = client()) {
            var fabEdge = new FabEdgeCluster(cluster, namespace);
            if (back) {
                fabEdge.giveBack(node);
            } else {
                fabEdge.take(node);
            }
            await(fabEdge, node, back, patience);
        }
        if (back) {
            CommandSummary.print(
                    out(),
                    "%s is FabEdge's again, whose agent makes its tunnels".formatted(node),
                    "to Selvedge it is a node that is off; if it is not to come back: kubectl selvedge revoke "
                            + node);
        } else {
            CommandSummary.print(
                    out(),
                    "%s is Selvedge's, and carries".formatted(node),
                    "take the other members of its Communities next: edges of the two have no tunnels to each other",
                    "to undo it: selvedge migrate take %s --back".formatted(node));
        }
        return ExitCode.DONE.code();
    }

    private void await(FabEdgeCluster fabEdge, String node, boolean back, Duration patience)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        var said = "";
        while (true) {
            var awaited = back ? fabEdge.awaitedByGiven(node) : fabEdge.awaitedByTaken(node);
            if (awaited == null) {
                return;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new CommandException(
                        ExitCode.FAILED,
                        "%s still waits for %s; the same again goes on".formatted(node, awaited));
            }
            if (!awaited.equals(said)) {
                CommandSummary.print(spec.commandLine().getErr(), "waiting for " + awaited);
                said = awaited;
            }
            Thread.sleep(LOOK);
        }
    }

    private static String text(MigrationReport report) {
        var table = new Table("EDGE", "SERVED BY", "PODS", "PEERS", "WITH SELVEDGE");
        var lines = new StringBuilder();
        for (var edge : report.edges()) {
            table.row(
                    edge.name(),
                    edge.servedBy(),
                    String.join(",", edge.podCidrs()),
                    String.join(",", edge.peers()),
                    edge.servedBy().equals("selvedge")
                            ? ""
                            : edge.differences().isEmpty() ? "the same" : "differs");
            edge.differences()
                    .forEach(each -> lines.append("! %s: %s%n".formatted(edge.name(), each)));
        }
        report.notes().forEach(each -> lines.append("- %s%n".formatted(each)));
        return "%s%n%s%nvalues for the chart, beside cluster.connectorNode and cluster.connectorPublicAddresses:%n%s"
                .formatted(
                        table,
                        lines,
                        new Dump(DumpSettings.builder().build()).dumpToString(report.values()));
    }

    private ClusterClient client() throws IOException {
        return new ClusterClient(new ApiAccess(kubeconfig));
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
