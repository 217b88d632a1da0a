// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.Failure;
import java.util.LinkedHashMap;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Gives all commands of a tree, wherever they come from, what each has to have: {@code --help} with
 * examples (the footer of its annotation), {@code --version}, and mistakes told in one line.
 */
final class StandardHelp {
    private static final int WIDTH = 100;

    private StandardHelp() {}

    /**
     * @param commands a root like this one that has the subcommand of a name
     */
    static CommandLine of(CommandLine root, Function<String, CommandLine> commands) {
        explain(root.getCommandSpec());
        HelpGroups.install(root);
        var codes = new LinkedHashMap<String, String>();
        for (var code : ExitCode.values()) {
            codes.put((code.code() < 10 ? " " : "") + code.code(), code.meaning());
        }
        root.getCommandSpec()
                .usageMessage()
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(codes);
        // A lab may be called as one of the commands is.
        root.setAllowSubcommandsAsOptionParameters(true);
        return root.setExecutionStrategy(
                        call -> {
                            Hints.completeIn(call, commands);
                            return new CommandLine.RunLast().execute(call);
                        })
                .setParameterExceptionHandler((wrong, _) -> misused(wrong))
                .setExecutionExceptionHandler((failed, line, _) ->
                        failed instanceof ParameterException wrong
                                ? misused(wrong)
                                : Failure.print(failed, line.getErr()));
    }

    private static void explain(CommandSpec command) {
        // Not the standard mixin: picocli takes its options for the first arguments of a method.
        command.addOption(
                        OptionSpec.builder("-h", "--help")
                                .usageHelp(true)
                                .description("Say what it does, with examples.")
                                .build())
                .addOption(
                        OptionSpec.builder("-V", "--version")
                                .versionHelp(true)
                                .description("Say which Selvedge this is.")
                                .build())
                .versionProvider(() -> new String[] {VersionCommand.line().strip()});
        command.usageMessage()
                .width(WIDTH)
                .description(firstApart(String.join(" ", command.usageMessage().description())))
                .descriptionHeading("%n")
                .parameterListHeading("%n")
                .optionListHeading("%nOptions:%n")
                .commandListHeading("%nCommands:%n")
                .footerHeading("%nExamples:%n");
        command.subcommands().values().forEach(each -> explain(each.getCommandSpec()));
    }

    /** The first sentence stands for a command in lists. */
    private static String[] firstApart(String description) {
        return description.split("(?<=\\.) ", 2);
    }

    private static String fix(ParameterException wrong) {
        if (!(wrong instanceof UnmatchedArgumentException unmatched)) {
            return "";
        }
        boolean others =
                wrong.getCommandLine().getCommandSpec().positionalParameters().stream()
                        .anyMatch(each -> each.paramLabel().startsWith("-- "));
        if (others) {
            return "; put -- before the command that is to run";
        }
        return unmatched.getSuggestions().isEmpty()
                ? ""
                : "; did you mean %s?".formatted(unmatched.getSuggestions().getFirst());
    }

    private static int misused(ParameterException wrong) {
        var line = wrong.getCommandLine();
        line.getErr()
                .printf(
                        "selvedge: %s%s; see '%s --help'%n",
                        Failure.line(wrong), fix(wrong), line.getCommandSpec().qualifiedName());
        line.getErr().flush();
        return ExitCode.USAGE.code();
    }
}
