// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.file.ClasspathResources;
import java.nio.file.Path;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;

/** Implements {@code selvedge completion}, which prints a shell completion script. */
@Command(
    name = "completion",
    description = "Print a shell completion script for commands and options.",
    footer = {
      "  selvedge completion bash",
      "To enable completion, add one line to ~/.bashrc, ~/.zshrc or config.fish:",
      "  source <(selvedge completion bash)",
      "  source <(selvedge completion zsh)",
      "  source (selvedge completion fish | psub)"
    })
final class CompletionCommand extends CliCommand {
  private enum Shell {
    bash,
    zsh,
    fish
  }

  @Parameters(
      paramLabel = "SHELL",
      description = "Shell to generate the script for: ${COMPLETION-CANDIDATES}.")
  private Shell shell = Shell.bash;

  @Override
  public Integer call() {

    out()
        .print(
            switch (shell) {
              case bash ->
                  AutoComplete.bash("selvedge", withClusterOptions(Selvedge.commandLine()));
              case zsh, fish ->
                  ClasspathResources.text(CompletionCommand.class, "completion." + shell);
            });
    out().flush();
    return ExitCode.DONE.code();
  }

  private static CommandLine withClusterOptions(CommandLine line) {
    var command = line.getCommandSpec();
    if (command.parent() == null || KubernetesOptionsHelp.isForwarded(command)) {
      command
          .addOption(OptionSpec.builder("--kubeconfig").type(Path.class).build())
          .addOption(OptionSpec.builder("--context").type(String.class).build());
      if (command.findOption("--node") == null) {
        command.addOption(OptionSpec.builder("--node").type(String.class).build());
      }
    }
    line.getSubcommands().values().forEach(CompletionCommand::withClusterOptions);
    return line;
  }
}
