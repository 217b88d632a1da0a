// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.control;

import io.selvedge.node.status.MonotonicClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The monotonic clock on which a {@link ControlLoop} and its task measure and wait for delays. */
public interface ControlLoopClock extends InstantSource {
  ControlLoopClock SYSTEM =
      new ControlLoopClock() {
        @Override
        public Instant instant() {
          return MonotonicClock.CLOCK.instant();
        }

        @Override
        public boolean tryAcquire(Semaphore signal, Duration timeout) throws InterruptedException {
          return signal.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
      };

  /** Waits for a permit, and returns false if the timeout expires first. */
  boolean tryAcquire(Semaphore signal, Duration timeout) throws InterruptedException;

  default void sleep(Duration duration) throws InterruptedException {
    var _ = tryAcquire(new Semaphore(0), duration);
  }
}
