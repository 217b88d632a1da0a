// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.cli.support.SlowCommandNotice;
import io.selvedge.cli.support.Terminal;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.NodeHealth;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge doctor}, which collects and prints the results of every node's health
 * checks.
 */
@Command(
    name = "doctor",
    description = {
      "Run health checks on all nodes and list the problems. Errors are"
          + " marked with '!'. Warnings, such as an offline site, are marked with '-'.",
      "With -o wide, also shows the details of each problem. On an edge node, only that node is"
          + " checked. Exits with 1 if there is an error."
    },
    footer = {"  selvedge doctor", "  selvedge doctor edge1 -o json"})
public final class DoctorCommand extends CliCommand {

  @Parameters(arity = "0..1", paramLabel = "NAME", description = "Check only this node or site.")
  private @Nullable String name;

  @Mixin private final FabricQueryClient api;
  @Mixin private OutputOption output;
  @Mixin private WatchOption watch;

  public DoctorCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {
    return watch.run(spec, output, this::print);
  }

  private FabricHealth checks() throws IOException {
    try (var _ = SlowCommandNotice.start("waiting for the nodes to respond")) {
      return api.query(new DiagnosticsRequest.Checks(null, name, null), FabricHealth.class);
    }
  }

  private ExitCode print(PrintWriter out) throws IOException {
    var health = checks();
    output.print(out, () -> text(health), () -> health);
    return health.firstError().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
  }

  private String text(FabricHealth health) {
    var table = new TextTable("NODE", "HEALTH", "TUNNELS", "RECORDS", "RTT", "LOSS", "VERSION");
    for (var node : health.nodes()) {
      var link = node.measured();
      table.row(
          node.node(),
          node.state().toString(),
          node.responded()
              ? "%d of %d healthy".formatted(node.healthyTunnels(), node.tunnels())
              : "",
          node.responded() ? node.current() ? "synced" : "outdated" : "",
          link.roundTripMillis() == null ? "" : link.roundTripMillis() + " ms",
          link.lossPercent() == null ? "" : link.lossPercent() + "%",
          Objects.toString(node.version(), ""));
    }
    long offline = health.nodes().stream().filter(NodeHealth::isOffline).count();
    boolean hasDetails = health.problems().stream().anyMatch(each -> !each.details().isEmpty());
    return "%s%s%d of %d nodes are healthy%s%s%n"
        .formatted(
            table.toSummary("nodes", "HEALTH", "healthy")
                + new RemoteClusterTable(health.clusters()).table(),
            Terminal.problemSummary(health.allProblems()),
            health.nodes().stream()
                .filter(node -> node.state() == NodeHealth.State.HEALTHY)
                .count(),
            health.nodes().size(),
            offline == 0 ? "" : ", %d offline".formatted(offline),
            hasDetails && !Terminal.isWide()
                ? "; for the details of the problems, add -o wide"
                : "");
  }
}
