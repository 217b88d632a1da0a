// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import picocli.CommandLine.Option;

/** A picocli mixin with {@code --yes}, which asks the user before a step that cannot be undone. */
@SuppressWarnings("SystemConsoleNull") // Since JDK 25, there is no console without a terminal.
public final class ConfirmationPrompt {
  @Option(
      names = {"-y", "--yes"},
      description = "Do not ask for confirmation. Required if there is no terminal.")
  private boolean yes;

  /** Returns whether standard input and standard output are a terminal. */
  public static boolean hasTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /**
   * Asks for confirmation on the terminal, unless {@code --yes} was given.
   *
   * @param action a lower-case verb phrase, such as "permanently revoke the keys of edge9"
   * @throws CommandException if there is no terminal or the user does not answer yes
   */
  public void confirm(String action) {
    if (yes) {
      return;
    }
    var console = System.console();
    if (console == null || !console.isTerminal()) {
      throw CommandException.usage(
          "cannot ask for confirmation without a terminal; add --yes to " + action);
    }
    var answer = console.readLine("Do you want to %s? [y/N] ", action);
    if (answer == null || !answer.strip().matches("(?i)y|yes")) {
      throw CommandException.failed("canceled; nothing was changed");
    }
  }
}
