// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import io.selvedge.failure.FailureReporter;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/** A single-threaded scheduler that logs the exceptions of its tasks, which a future would hide. */
public final class ExceptionLoggingScheduler extends ScheduledThreadPoolExecutor {

  public ExceptionLoggingScheduler(ThreadFactory threads) {
    super(1, threads);
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    if (task instanceof Future<?> future && future.state() == Future.State.FAILED) {
      FailureReporter.bug("a scheduled task failed", future.exceptionNow());
    }
  }
}
