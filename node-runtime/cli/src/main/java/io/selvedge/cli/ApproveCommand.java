// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.model.PrivilegeLevel;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge approve}. The user names the role, so that a node cannot obtain
 * another one by changing its labels at the right moment.
 */
@Command(
    name = "approve",
    description = {
      "Allow a node to take a more privileged role.",
      "The role takes effect when the Node also has the labels for it. Demoting or deleting the"
          + " Node withdraws the approval."
    },
    footer = "  selvedge approve cloud7 --role cloud-agent")
final class ApproveCommand extends CliCommand {
  @Mixin private CloudNodeOptions node;

  @Parameters(paramLabel = "NODE", description = "Name of the Node, which need not exist yet.")
  private String name = "";

  @Option(
      names = "--role",
      required = true,
      paramLabel = "ROLE",
      description = "Most privileged role that the node may take: ${COMPLETION-CANDIDATES}.")
  private PrivilegeLevel role = PrivilegeLevel.EDGE;

  @Mixin private DryRunOption dryRun;

  @Override
  public Integer call() throws IOException {
    if (!AuthorityDirectory.NODE_NAME.matcher(name).matches()) {
      throw CommandException.usage(
          "'%s' is not a node name; see 'selvedge get nodes'".formatted(name));
    }
    var registrations = node.enrollment().authority().registrationStore();
    var approval = "the role %s for node %s".formatted(role, name);
    if (dryRun.isSet()) {
      return dryRun.report(out(), "would approve " + approval);
    }
    registrations.approve(name, role);
    CommandResultPrinter.print(out(), "approved " + approval);
    return ExitCode.DONE.code();
  }
}
