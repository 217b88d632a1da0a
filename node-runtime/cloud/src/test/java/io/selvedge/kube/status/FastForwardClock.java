// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.kube.control.ControlLoopClock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that advances only when a thread waits. Each wait takes 20 ms of real time. */
public final class FastForwardClock implements ControlLoopClock {
  private final AtomicLong nanos = new AtomicLong();

  @Override
  public Instant instant() {
    return Instant.EPOCH.plusNanos(nanos.get());
  }

  @Override
  public boolean tryAcquire(Semaphore signal, Duration timeout) throws InterruptedException {
    if (signal.tryAcquire(20, TimeUnit.MILLISECONDS)) {
      return true;
    }
    nanos.addAndGet(Math.max(0, timeout.toNanos()));
    return false;
  }
}
