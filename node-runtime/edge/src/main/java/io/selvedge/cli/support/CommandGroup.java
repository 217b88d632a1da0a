// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.util.stream.Collectors;
import picocli.CommandLine.ParameterException;

/**
 * The base class of CLI commands that only group subcommands. Running such a command without a
 * subcommand is a usage error.
 */
public abstract class CommandGroup extends CliCommand {

  @Override
  public Integer call() {
    var names =
        spec.subcommands().entrySet().stream()
            .filter(each -> !each.getValue().getCommandSpec().usageMessage().hidden())
            .map(each -> each.getKey())
            .collect(Collectors.joining(", "));
    throw new ParameterException(spec.commandLine(), "missing subcommand: specify one of " + names);
  }
}
