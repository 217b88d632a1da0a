// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Throttles a loop that polls for a state: reports each change, sleeps, and enforces a timeout that
 * starts at construction. Not thread-safe.
 */
public final class ProgressPoller {
  private final Duration interval;
  private final Duration timeout;
  private final Consumer<String> onChange;
  private final Set<String> steps = new HashSet<>();
  private String previous = "";
  private long start = System.nanoTime();

  /** Creates a poller that passes each state that differs from the previous one to a consumer. */
  public ProgressPoller(Duration interval, Duration timeout, Consumer<String> onChange) {
    this.interval = interval;
    this.timeout = timeout;
    this.onChange = onChange;
  }

  /** Creates a poller that reports nothing. */
  public ProgressPoller(Duration interval, Duration timeout) {
    this(interval, timeout, _ -> {});
  }

  /** Sleeps until the next poll. Returns false, without sleeping, if the timeout has passed. */
  public boolean pause() throws InterruptedException {
    if (Duration.ofNanos(System.nanoTime() - start).compareTo(timeout) >= 0) {
      return false;
    }
    Thread.sleep(interval);
    return true;
  }

  /** Reports a state if it has changed, and then calls {@link #pause()}. */
  public boolean pause(String state) throws InterruptedException {
    if (!state.equals(previous)) {
      previous = state;
      onChange.accept(state);
    }
    return pause();
  }

  /**
   * Restarts the timeout if a state is new, and then calls {@link #pause(String)}. The details
   * after a semicolon do not count, because they can change although nothing progresses.
   */
  public boolean pauseUnlessStalled(String state) throws InterruptedException {
    if (steps.add(state.split(";", 2)[0])) {
      start = System.nanoTime();
    }
    return pause(state);
  }
}
