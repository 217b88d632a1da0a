// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.ProgressPoller;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.setup.FabEdgeMigration;
import io.selvedge.kube.setup.MigrationReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/**
 * Implements {@code selvedge migrate}, which migrates a cluster from FabEdge to Selvedge one edge
 * node at a time.
 */
@Command(
    name = "migrate",
    description =
        "Migrate a cluster from FabEdge one edge at a time, without"
            + " restarting pods. See docs/how-to/migrate-from-fabedge.md.",
    footer = {
      "  selvedge migrate inspect",
      "  selvedge migrate prepare",
      "  selvedge migrate take edge1"
    })
final class MigrateCommand extends CommandGroup {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  @Option(
      names = "--kubeconfig",
      scope = ScopeType.INHERIT,
      paramLabel = "FILE",
      description = "Path to the cluster's kubeconfig file (default: the file that kubectl uses).")
  private @Nullable Path kubeconfig;

  @Option(
      names = "--context",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Kubeconfig context (default: the current context).")
  private @Nullable String context;

  @Option(
      names = {"-n", "--namespace"},
      scope = ScopeType.INHERIT,
      paramLabel = "NAME",
      description = "Namespace in which FabEdge runs (default: fabedge).")
  private String namespace = "fabedge";

  @Command(
      description =
          "Compare the FabEdge setup with what Selvedge would configure." + " Makes no changes.",
      footer = "  selvedge migrate inspect -o json")
  int inspect(@Mixin OutputOption output) throws IOException {
    try (var cluster = client()) {
      var report = new FabEdgeMigration(cluster, namespace).inspect();
      output.print(out(), () -> text(report), () -> report);
    }
    return ExitCode.DONE.code();
  }

  @Command(
      description = {
        "Prepare the cluster so that Selvedge can be installed alongside FabEdge.",
        "Labels the edge nodes that FabEdge currently manages, and"
            + " restricts the FabEdge operator to the labeled nodes. The operator"
            + " restarts, but tunnels stay up."
      },
      footer = "  selvedge migrate prepare")
  int prepare(@Mixin DryRunOption dryRun) throws IOException {
    try (var cluster = client()) {
      if (dryRun.isSet()) {
        return dryRun.report(
            out(),
            "would restrict the FabEdge operator to its %d existing edges"
                .formatted(
                    new FabEdgeMigration(cluster, namespace)
                        .inspect().edges().stream()
                            .filter(edge -> !edge.servedBy().equals("selvedge"))
                            .count()));
      }
      var edges = new FabEdgeMigration(cluster, namespace).prepare();
      CommandResultPrinter.print(
          out(),
          ("FabEdge continues to manage its %d existing edges; Selvedge" + " will manage new edges")
              .formatted(edges.size()),
          "install the Selvedge Helm chart with a separate connector node",
          "then migrate each edge: selvedge migrate take NODE");
    }
    return ExitCode.DONE.code();
  }

  @Command(
      description = {
        "Move an edge node from FabEdge to Selvedge and wait until its" + " tunnels are healthy.",
        "The edge keeps its pod CIDR and its pods. During the move, its"
            + " pods cannot reach other nodes."
      },
      footer = {"  selvedge migrate take edge1", "  selvedge migrate take edge1 --back"})
  int take(
      @Parameters(paramLabel = "NODE", description = "Name of the edge node to move.") String node,
      @Option(names = "--back", description = "Move the edge back to FabEdge.") boolean back,
      @Option(
              names = "--timeout",
              defaultValue = "5m",
              paramLabel = "TIME",
              converter = DurationArgument.TimeoutConverter.class,
              description =
                  "How long to wait for the move to complete (default:" + " ${DEFAULT-VALUE}).")
          Duration timeout,
      @Mixin DryRunOption dryRun)
      throws IOException, InterruptedException {
    try (var cluster = client()) {
      var fabEdge = new FabEdgeMigration(cluster, namespace);
      if (dryRun.isSet()) {
        if (back) {
          fabEdge.requireMigrated(node);
        } else {
          fabEdge.requireMigratable(node);
        }
        return dryRun.report(
            out(), "would move %s to %s".formatted(node, back ? "FabEdge" : "Selvedge"));
      }
      if (back) {
        fabEdge.rollBack(node);
      } else {
        fabEdge.migrate(node);
      }
      await(fabEdge, node, back, timeout);
    }
    if (back) {
      CommandResultPrinter.print(
          out(),
          ("%s was moved back to FabEdge; the FabEdge agent now manages" + " its tunnels")
              .formatted(node),
          "Selvedge now treats the node as offline; if it will not return"
              + " to Selvedge, run: kubectl selvedge revoke "
              + node);
    } else {
      CommandResultPrinter.print(
          out(),
          "%s was moved to Selvedge and is healthy".formatted(node),
          "move the other members of its Communities next; FabEdge edges"
              + " and Selvedge edges have no tunnels to each other",
          "to undo the move, run: selvedge migrate take %s --back".formatted(node));
    }
    return ExitCode.DONE.code();
  }

  private void await(FabEdgeMigration fabEdge, String node, boolean back, Duration timeout)
      throws IOException, InterruptedException {
    var poller =
        new ProgressPoller(POLL_INTERVAL, timeout, line -> CommandResultPrinter.print(err(), line));
    while (true) {
      var pending = back ? fabEdge.pollRollback(node) : fabEdge.pollMigration(node);
      if (pending == null) {
        return;
      }
      if (!poller.pause("waiting for " + pending)) {
        throw new CommandException(
            ExitCode.FAILED,
            ("timed out: %s is still waiting for %s; run the same" + " command again to resume")
                .formatted(node, pending));
      }
    }
  }

  private static String text(MigrationReport report) {
    var table = new TextTable("EDGE", "MANAGED BY", "PODS", "PEERS", "WITH SELVEDGE");
    var lines = new StringBuilder();
    for (var edge : report.edges()) {
      table.row(
          edge.name(),
          edge.servedBy(),
          String.join(",", edge.podCidrs()),
          String.join(",", edge.peers()),
          edge.servedBy().equals("selvedge")
              ? ""
              : edge.differences().isEmpty() ? "same" : "differs");
      edge.differences().forEach(each -> lines.append("! %s: %s%n".formatted(edge.name(), each)));
    }
    report.notes().forEach(each -> lines.append("- %s%n".formatted(each)));
    if (!report.steps().isEmpty()) {
      lines.append("%nNext steps for other clusters and global services:%n".formatted());
      for (int step = 0; step < report.steps().size(); step++) {
        lines.append("%d. %s%n".formatted(step + 1, report.steps().get(step)));
      }
    }
    return ("%s%n%s%nHelm chart values (also set cluster.connectorNode and"
            + " cluster.connectorPublicAddresses):%n%s")
        .formatted(
            table, lines, new Dump(DumpSettings.builder().build()).dumpToString(report.values()));
  }

  private KubeApiClient client() throws IOException {
    return new KubernetesOptions(kubeconfig, context).connectOrUsePodAccount();
  }
}
