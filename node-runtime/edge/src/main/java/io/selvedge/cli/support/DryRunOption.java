// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.PrintWriter;
import java.util.Map;
import java.util.Set;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * A picocli mixin with the {@code --dry-run} option of commands that change something. As with
 * kubectl, the option accepts the values {@code client}, {@code server} and {@code none}.
 */
public final class DryRunOption {
  @Option(
      names = "--dry-run",
      preprocessor = ValuePreprocessor.class,
      description = "Show what the command would do, and change nothing.")
  private boolean dryRun;

  /** Returns whether a parsed command has this option, and the option is set. */
  public static boolean isSetIn(CommandSpec command) {
    var option = command.findOption("--dry-run");
    return option != null && Boolean.TRUE.equals(option.getValue());
  }

  public boolean isSet() {
    return dryRun;
  }

  /**
   * Prints the result of a dry run and returns the exit code.
   *
   * @param action a sentence that starts with "would"
   */
  public int report(PrintWriter out, String action, String... details) {
    CommandResultPrinter.print(out, action + " (dry run: nothing was changed)", details);
    return ExitCode.DONE.code();
  }

  /** Reads a value only after an equals sign, so that the next argument is never consumed. */
  static final class ValuePreprocessor implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> args, CommandSpec command, ArgSpec option, Map<String, Object> info) {
      if (!"=".equals(info.get("separator"))) {
        return false;
      }
      var value = args.pop();
      if (!Set.of("client", "server", "true", "none", "false").contains(value)) {
        throw new ParameterException(
            command.commandLine(),
            "invalid --dry-run value '%s': use client, server or none".formatted(value));
      }
      option.setValue(!value.equals("none") && !value.equals("false"));
      return true;
    }
  }
}
