// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import java.io.PrintWriter;
import java.time.Duration;

/**
 * Prints the progress of a long simulation. Within a phase it updates at most once per second on a
 * terminal, and every ten seconds otherwise.
 */
public final class ProgressMeter {
  private static final long TERMINAL_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long PLAIN_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

  private final PrintWriter out;
  private final boolean terminal;
  private final long start = System.nanoTime();
  private long lastPrintedAt;
  private int width;

  /**
   * Creates a progress meter.
   *
   * @param terminal whether the output is a terminal, on which a single line is overwritten
   */
  public ProgressMeter(PrintWriter out, boolean terminal) {
    this.out = out;
    this.terminal = terminal;
  }

  /** Prints the start of a new phase immediately. */
  void startPhase(String message) {
    lastPrintedAt = System.nanoTime();
    write(message);
  }

  /**
   * Prints progress within the current phase, unless the previous line was printed too recently.
   */
  void update(String message) {
    long now = System.nanoTime();
    if (now - lastPrintedAt >= (terminal ? TERMINAL_INTERVAL_NANOS : PLAIN_INTERVAL_NANOS)) {
      lastPrintedAt = now;
      write(message);
    }
  }

  /** Clears the progress line on a terminal. */
  void finish() {
    if (terminal) {
      out.print("\r" + " ".repeat(width) + "\r");
      out.flush();
    }
  }

  double seconds() {
    return (System.nanoTime() - start) / 1e9;
  }

  private void write(String message) {
    var line = "%7.1fs  %s".formatted(seconds(), message);
    if (terminal) {
      out.print("\r" + line + " ".repeat(Math.max(0, width - line.length())));
      width = line.length();
    } else {
      out.println(line);
    }
    out.flush();
  }
}
