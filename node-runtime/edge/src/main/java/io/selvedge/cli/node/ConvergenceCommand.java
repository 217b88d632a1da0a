// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.node.diagnostics.ConvergenceReply;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code selvedge convergence}, which lists the outdated nodes. */
@Command(
    name = "convergence",
    description = {
      "List the nodes that have not applied the latest Communities, grants and revocations.",
      "On an edge node, only that node is checked. Exits with 1 if a node is outdated or does not"
          + " respond."
    },
    footer = {"  selvedge convergence", "  selvedge convergence -o json"})
public final class ConvergenceCommand extends CliCommand {
  @Mixin private final FabricQueryClient api;
  @Mixin private OutputOption output;

  public ConvergenceCommand(FabricQueryClient api) {
    this.api = api;
  }

  @Override
  public Integer call() throws IOException {
    var answer = api.query(new DiagnosticsRequest.Convergence(), ConvergenceReply.class);
    var outdated = answer.outdated();
    var table = new TextTable("OUTDATED NODE", "REASON");
    outdated.forEach(table::row);
    long nodes = answer.nodes();
    output.print(
        out(),
        () ->
            "%s%d of %d nodes have applied the latest records\n"
                .formatted(table.toCompactString(), nodes - outdated.size(), nodes),
        () -> answer);
    return (outdated.isEmpty() ? ExitCode.DONE : ExitCode.FAILED).code();
  }
}
