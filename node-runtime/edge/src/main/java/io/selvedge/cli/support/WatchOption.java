// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** A picocli mixin with the {@code --watch} option, which repeats a query and prints changes. */
public final class WatchOption {
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** The parts of a result that change although the state does not: times and ages. */
  private static final String CLOCK_READINGS =
      "\\d{4}-\\d\\d-\\d\\d[ T][\\d:.]+|[aA]geSeconds\\W+\\d+|\\b\\d+ ?(s|m|min|h|d)\\b|\\s";

  @Option(
      names = {"-w", "--watch"},
      description = "Keep running, and print the result again whenever it changes.")
  private boolean watch;

  /** A query that prints its result. */
  @FunctionalInterface
  public interface Query {
    ExitCode print(PrintWriter out) throws IOException;
  }

  public boolean isSet() {
    return watch;
  }

  /** Prints the result of a query, and with {@code --watch} also every different later result. */
  public int run(CommandSpec command, OutputOption output, Query query) throws IOException {
    if (!watch) {
      return query.print(command.commandLine().getOut()).code();
    }
    var previous = new StringBuilder();
    return repeat(
        command,
        out -> {
          var text = new StringWriter();
          var code = query.print(new PrintWriter(text));
          var state = text.toString().replaceAll(CLOCK_READINGS, "");
          if (!state.contentEquals(previous)) {
            out.print((previous.isEmpty() ? "" : output.separator()) + text);
            previous.replace(0, previous.length(), state);
          }
          return code;
        });
  }

  /**
   * Runs a query, and with {@code --watch} repeats it until the thread is interrupted or standard
   * output is closed. Only an error of the first run ends the command, so that a watch continues
   * after a restart of the node.
   */
  public int repeat(CommandSpec command, Query query) throws IOException {
    var out = command.commandLine().getOut();
    var code = query.print(out);
    out.flush();
    var lastError = "";
    while (watch && !System.out.checkError()) {
      try {
        Thread.sleep(INTERVAL);
        query.print(out);
        out.flush();
        lastError = "";
      } catch (InterruptedException stopped) {
        break;
      } catch (IOException | CommandException failed) {
        var error = CommandFailure.of(failed).message();
        if (!error.equals(lastError)) {
          command.commandLine().getErr().printf("warning: %s; retrying%n", error).flush();
        }
        lastError = error;
      }
    }
    return watch ? ExitCode.DONE.code() : code.code();
  }
}
