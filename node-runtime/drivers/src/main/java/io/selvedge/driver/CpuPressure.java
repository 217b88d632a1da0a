// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Detects whether the host's CPUs are overloaded, so that low-priority work can be delayed in favor
 * of urgent work. Thread-safe.
 *
 * <p>The host is considered overloaded only if pressure stall information (PSI) is high and the run
 * queue is long. PSI alone is not sufficient, because it also rises when tasks are throttled by
 * their own CPU limit while processors are idle.
 */
public final class CpuPressure {
  /**
   * The PSI threshold for CPU overload: the percentage of time in which at least one task waits for
   * a processor.
   */
  private static final int PSI_THRESHOLD_PERCENT = 60;

  /**
   * The number of runnable tasks per processor above which the host is considered overloaded if the
   * kernel has no PSI.
   */
  private static final int MAX_TASKS_PER_CPU = 3;

  /** The time for which a result is reused. The kernel updates PSI every two seconds. */
  private static final long MAX_AGE_NANOS = 1_000_000_000;

  private static final Pattern PSI_SOME_AVG10 =
      Pattern.compile("some avg10=(\\d+).*", Pattern.DOTALL);

  /** Matches the fourth field of proc_loadavg(5), which has the form "runnable/total". */
  private static final Pattern RUNNABLE_TASKS = Pattern.compile("(\\d+)/\\d+");

  private final Path proc;
  private final int processors;
  private final LongSupplier nanos;
  private long readAt;
  private boolean high;

  public CpuPressure() {
    this(Path.of("/proc"), Runtime.getRuntime().availableProcessors(), System::nanoTime);
  }

  /** Creates a detector that reads from the given directory instead of {@code /proc}. */
  CpuPressure(Path proc, int processors, LongSupplier nanos) {
    this.nanos = nanos;
    this.readAt = nanos.getAsLong() - MAX_AGE_NANOS;
    this.proc = proc;
    this.processors = processors;
  }

  /**
   * Returns whether the CPUs were overloaded during the last few seconds. Returns false if the
   * kernel provides no load data.
   */
  public synchronized boolean isHigh() {
    long now = nanos.getAsLong();
    if (now - readAt >= MAX_AGE_NANOS) {
      readAt = now;
      high = read();
    }
    return high;
  }

  private boolean read() {
    try {
      var some = PSI_SOME_AVG10.matcher(Files.readString(proc.resolve("pressure/cpu")));
      return some.matches()
          && Integer.parseInt(some.group(1)) >= PSI_THRESHOLD_PERCENT
          && isQueueAbove(processors);
    } catch (IOException noPsi) {
      return isQueueAbove(MAX_TASKS_PER_CPU * processors);
    }
  }

  private boolean isQueueAbove(int tasks) {
    try {
      var running = RUNNABLE_TASKS.matcher(Files.readString(proc.resolve("loadavg")));
      return running.find() && Integer.parseInt(running.group(1)) > tasks;
    } catch (IOException unreadable) {
      return false;
    }
  }
}
