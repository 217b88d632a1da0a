// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge completion}, which prints a shell completion script. */
@Command(
        name = "completion",
        description = "Print a shell completion script for commands and options.",
        footer = {
            "  selvedge completion bash",
            "To enable completion, run this line or add it to ~/.bashrc:",
            "  source <(selvedge completion bash)"
        })
final class CompletionCommand implements Runnable {
    private enum Shell {
        bash
    }

    @Spec private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "SHELL",
            description = "Shell to generate the script for: ${COMPLETION-CANDIDATES}.")
    private Shell shell = Shell.bash;

    @Override
    public void run() {
        var out = spec.commandLine().getOut();
        var all = Selvedge.commandLine();
        out.print(
                switch (shell) {
                    case bash -> AutoComplete.bash(all.getCommandName(), all);
                });
        out.flush();
    }
}
