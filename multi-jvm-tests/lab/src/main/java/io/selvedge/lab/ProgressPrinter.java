// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.PrintStream;
import java.time.Duration;

/**
 * Prints progress messages for the user, each prefixed with the elapsed time in seconds.
 * Thread-safe.
 */
public final class ProgressPrinter {
  private final PrintStream out;
  private final long start;
  private final String prefix;

  public ProgressPrinter(PrintStream out) {
    this(out, System.nanoTime(), "");
  }

  private ProgressPrinter(PrintStream out, long start, String prefix) {
    this.out = out;
    this.start = start;
    this.prefix = prefix;
  }

  /** Returns a printer with the same start time that puts a name before each message. */
  ProgressPrinter named(String name) {
    return new ProgressPrinter(out, start, name + ": ");
  }

  public void print(String line) {
    out.printf("%6.1fs  %s%n", elapsed().toMillis() / 1000.0, prefix + line);
    out.flush();
  }

  /** Prints text, such as a table, without the elapsed-time prefix. */
  public void printRaw(String text) {
    out.print(text);
    out.flush();
  }

  public Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - start);
  }
}
