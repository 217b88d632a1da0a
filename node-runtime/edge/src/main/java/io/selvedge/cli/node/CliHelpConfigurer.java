// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.Terminal;
import java.util.LinkedHashMap;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Adds the standard behavior to every command in a picocli command tree: {@code --help} with
 * examples (taken from the footer of the command's annotation), {@code --version}, and one-line
 * error messages.
 */
final class CliHelpConfigurer {
  private static final int WIDTH = 100;
  private static final int MIN_WIDTH = 60;

  private CliHelpConfigurer() {}

  /**
   * Configures a root command and all its subcommands, and returns the root command.
   *
   * @param names the names of all subcommands of the root, including those not created
   */
  static CommandLine of(CommandLine root, List<String> names) {
    addHelpOptions(root.getCommandSpec());
    HelpGroups.install(root);
    var codes = new LinkedHashMap<String, String>();
    for (var code : ExitCode.values()) {
      codes.put((code.code() < 10 ? " " : "") + code.code(), code.meaning());
    }
    root.getCommandSpec().usageMessage().exitCodeListHeading("%nExit codes:%n").exitCodeList(codes);
    // Allow option values that equal a subcommand's name, as in "--lab status".
    root.setAllowSubcommandsAsOptionParameters(true);
    return root.setParameterExceptionHandler((error, _) -> printUsageError(error, names))
        .setExecutionExceptionHandler((failed, line, _) ->
            failed instanceof ParameterException error
                ? printUsageError(error, names)
                : CommandFailure.print(failed, line.getErr()));
  }

  private static void addHelpOptions(CommandSpec command) {
    // Picocli's standard help mixin is not used, because picocli would pass its options as the
    // first arguments of a command method.
    command
        .addOption(
            OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Show help and examples.")
                .build())
        .addOption(
            OptionSpec.builder("-V", "--version")
                .versionHelp(true)
                .description("Show the Selvedge version.")
                .build())
        .versionProvider(() -> new String[] {VersionCommand.line().strip()});
    command
        .usageMessage()
        .width(Math.clamp(Terminal.columns(), MIN_WIDTH, WIDTH))
        .description(splitSummary(String.join(" ", command.usageMessage().description())))
        .descriptionHeading("%n")
        .parameterListHeading("%n")
        .optionListHeading("%nOptions:%n")
        .commandListHeading("%nCommands:%n")
        .footerHeading("%nExamples:%n");
    command.subcommands().values().forEach(each -> addHelpOptions(each.getCommandSpec()));
  }

  /**
   * Splits off the first sentence of a description, which picocli shows as the summary in command
   * lists.
   */
  private static String[] splitSummary(String description) {
    return description.split("(?<=\\.) ", 2);
  }

  private static String suggestion(ParameterException error, List<String> names) {
    if (!(error instanceof UnmatchedArgumentException unmatched)) {
      return "";
    }
    boolean wrapsCommand =
        error.getCommandLine().getCommandSpec().positionalParameters().stream()
            .anyMatch(each -> each.paramLabel().startsWith("-- "));
    if (wrapsCommand) {
      return "; put -- before the command that you want to run";
    }
    var command = error.getCommandLine();
    if (command.getParent() == null
        && unmatched.getUnmatched().stream().noneMatch(names::contains)
        && unmatched.getUnmatched().stream().limit(1).anyMatch(HelpGroups::isProductCommand)) {
      return "; this command is available only on cloud nodes, so run it there, or run"
          + " 'kubectl selvedge' without --node";
    }
    var commands = command.getParent() == null ? names : command.getSubcommands().keySet();
    return unmatched.getUnmatched().isEmpty()
        ? ""
        : CommandSuggestion.of(command, unmatched.getUnmatched().getFirst(), commands);
  }

  /** Returns the parser's message, in plainer words for an unexpected argument. */
  private static String message(ParameterException error) {
    if (error instanceof UnmatchedArgumentException unmatched
        && !unmatched.isUnknownOption()
        && !unmatched.getUnmatched().isEmpty()) {
      var command = error.getCommandLine();
      return (command.getCommand() instanceof CommandGroup
              ? "unknown command '%s'"
              : "unexpected argument '%s'")
          .formatted(unmatched.getUnmatched().getFirst());
    }
    return CommandFailure.firstLine(error);
  }

  private static int printUsageError(ParameterException error, List<String> names) {
    var line = error.getCommandLine();
    var problem = message(error) + suggestion(error, names);
    line.getErr()
        .println(
            Terminal.wrap(
                "selvedge: %s%s '%s --help'"
                    .formatted(
                        problem,
                        problem.endsWith("?") ? " See" : "; see",
                        line.getCommandSpec().qualifiedName())));
    line.getErr().flush();
    return ExitCode.USAGE.code();
  }
}
