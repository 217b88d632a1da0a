// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.node.LazySubcommands;
import picocli.CommandLine;

/**
 * Adds the developer tools of a source checkout to the {@code selvedge} command. The default
 * methods add nothing, and define the behaviour of the shipped command.
 */
public interface DevToolsCliExtension {
  /** Returns the additional top-level commands. */
  default LazySubcommands commands() {
    return LazySubcommands.NONE;
  }

  /**
   * Returns a new picocli mixin with which a command selects a lab (a test fabric on the local
   * host).
   */
  default LabSelectionOptions labSelector() {
    return new LabSelectionOptions();
  }

  /** Adjusts the help text of the root command. */
  default void customizeHelp(CommandLine root) {}
}
