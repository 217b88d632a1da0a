// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code selvedge help}, which prints the same text as a command's {@code --help}
 * option.
 */
@Command(
    name = "help",
    description = "Show help for a command. This is the same as the command's --help option.",
    footer = {"  selvedge help", "  selvedge help node install"})
final class HelpCommand extends CliCommand {

  @Parameters(
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "Command to show help for (default: list all commands).")
  private List<String> names = List.of();

  @Override
  public Integer call() {
    var line = spec.parent().commandLine();
    for (var name : names) {
      var next = line.getSubcommands().get(name);
      if (next == null) {
        throw new ParameterException(
            line,
            "unknown command '%s' for '%s'".formatted(name, line.getCommandSpec().qualifiedName()));
      }
      line = next;
    }
    line.usage(out());
    return ExitCode.DONE.code();
  }
}
