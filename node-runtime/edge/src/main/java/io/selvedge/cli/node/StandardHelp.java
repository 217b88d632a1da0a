// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import java.util.LinkedHashMap;
import java.util.function.Function;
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
final class StandardHelp {
    private static final int WIDTH = 100;

    private StandardHelp() {}

    /**
     * Configures a root command and all its subcommands, and returns the root command.
     *
     * @param commands returns an equivalent root command that has the named subcommand
     */
    static CommandLine of(CommandLine root, Function<String, CommandLine> commands) {
        addHelpOptions(root.getCommandSpec());
        HelpGroups.install(root);
        var codes = new LinkedHashMap<String, String>();
        for (var code : ExitCode.values()) {
            codes.put((code.code() < 10 ? " " : "") + code.code(), code.meaning());
        }
        root.getCommandSpec()
                .usageMessage()
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(codes);
        // Allow option values that equal a subcommand's name, as in "--lab status".
        root.setAllowSubcommandsAsOptionParameters(true);
        return root.setExecutionStrategy(
                        call -> {
                            TargetOptionAppender.install(call, commands);
                            return new CommandLine.RunLast().execute(call);
                        })
                .setParameterExceptionHandler((error, _) -> printUsageError(error))
                .setExecutionExceptionHandler((failed, line, _) ->
                        failed instanceof ParameterException error
                                ? printUsageError(error)
                                : CommandFailure.print(failed, line.getErr()));
    }

    private static void addHelpOptions(CommandSpec command) {
        // Picocli's standard help mixin is not used, because picocli would pass its options as the
        // first arguments of a command method.
        command.addOption(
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
        command.usageMessage()
                .width(WIDTH)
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

    private static String suggestion(ParameterException error) {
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
                && unmatched.getUnmatched().stream()
                        .noneMatch(command.getSubcommands()::containsKey)
                && unmatched.getUnmatched().stream()
                        .limit(1)
                        .anyMatch(HelpGroups::isProductCommand)) {
            return "; this command is available only on cloud nodes, so run it there, or run"
                    + " 'kubectl selvedge' without --node";
        }
        return unmatched.getSuggestions().isEmpty()
                ? ""
                : "; did you mean %s?".formatted(unmatched.getSuggestions().getFirst());
    }

    private static int printUsageError(ParameterException error) {
        var line = error.getCommandLine();
        line.getErr()
                .printf(
                        "selvedge: %s%s; see '%s --help'%n",
                        CommandFailure.firstLine(error),
                        suggestion(error),
                        line.getCommandSpec().qualifiedName());
        line.getErr().flush();
        return ExitCode.USAGE.code();
    }
}
