// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.PrintWriter;
import java.util.List;

/**
 * Prints the result of a command that changed something: one line for what was done, followed by a
 * list of next steps.
 */
public final class CommandResultPrinter {
  private CommandResultPrinter() {}

  public static void print(PrintWriter out, String done, String... nextSteps) {
    out.println(Terminal.wrap(done));
    printNextSteps(out, nextSteps);
  }

  public static void print(PrintWriter out, String done, List<String> nextSteps) {
    print(out, done, nextSteps.toArray(String[]::new));
  }

  /** Prints additional next steps as list items. */
  public static void printNextSteps(PrintWriter out, String... steps) {
    for (var line : steps) {
      out.println(Terminal.wrap("  - " + line));
    }
    out.flush();
  }
}
