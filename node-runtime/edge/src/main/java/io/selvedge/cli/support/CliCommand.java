// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of CLI commands. A command returns its exit code. */
public abstract class CliCommand implements Callable<Integer> {
  @Spec protected CommandSpec spec;

  protected final PrintWriter out() {
    return spec.commandLine().getOut();
  }

  protected final PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** Prints a line of progress or a warning to standard error at once. */
  protected final void printNotice(String line) {
    err().println(line);
    err().flush();
  }

  /** Prints what the command has done, and the next steps. Returns the exit code for success. */
  protected final int done(String result, String... nextSteps) {
    return done(result, List.of(nextSteps));
  }

  protected final int done(String result, List<String> nextSteps) {
    CommandResultPrinter.print(out(), result, nextSteps);
    return ExitCode.DONE.code();
  }
}
