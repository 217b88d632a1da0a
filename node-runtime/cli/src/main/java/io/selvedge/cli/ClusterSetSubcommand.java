// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.enrollment.ClusterSetInventory;
import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.join.JoinRejectedException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Instant;
import java.util.SortedMap;
import picocli.CommandLine.Mixin;

/** The options and the error handling that all subcommands of {@code selvedge cluster} share. */
abstract class ClusterSetSubcommand extends CliCommand {
  /**
   * The state of a cluster's membership in the cluster set of a host, after a command has changed
   * it.
   */
  record Output(String cluster, String host, Stage state) {}

  @Mixin ManifestSourceOptions source;
  @Mixin OutputOption output;

  abstract void run(LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment)
      throws IOException, InterruptedException;

  @Override
  public final Integer call() throws IOException, InterruptedException {
    var location = source.location();
    try {
      run(location, CloudNodeOptions.enrollment(location));
      return ExitCode.DONE.code();
    } catch (JoinRejectedException rejected) {
      throw new CommandException(ExitCode.REFUSED, rejected);
    } catch (ConnectException unreachable) {
      throw new CommandException(ExitCode.UNREACHABLE, unreachable);
    }
  }

  static SortedMap<String, ClusterSetInventoryEntry> inventory(
      LocalAuthorityPaths location, NodeEnrollmentAdmin enrollment) throws IOException {
    return ClusterSetInventory.read(
        enrollment,
        CloudNodeOptions.runningAuthority(location.node()).storedRecords(),
        Instant.now());
  }

  /** Prints the new state of a membership. */
  void print(String cluster, String host, Stage stage, String message, String... nextSteps) {

    if (output.isStructured()) {
      output.print(out(), () -> "", () -> new Output(cluster, host, stage));
    } else {
      CommandResultPrinter.print(out(), message, nextSteps);
    }
  }
}
