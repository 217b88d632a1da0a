// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge help}: the same as a command's {@code --help}, for those who ask it first. */
@Command(
        name = "help",
        description = "Tell what a command does, as its --help does.",
        footer = {"  selvedge help", "  selvedge help install"})
final class HelpCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "Which one; else all.")
    private List<String> names = List.of();

    @Override
    public void run() {
        var line = spec.parent().commandLine();
        for (var name : names) {
            var next = line.getSubcommands().get(name);
            if (next == null) {
                throw new ParameterException(
                        line,
                        "'%s' is no command of '%s'"
                                .formatted(name, line.getCommandSpec().qualifiedName()));
            }
            line = next;
        }
        line.usage(spec.commandLine().getOut());
    }
}
