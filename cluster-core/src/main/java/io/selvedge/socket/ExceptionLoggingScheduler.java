// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A single-threaded scheduler that logs the exceptions of its tasks, which a future would hide. */
public final class ExceptionLoggingScheduler extends ScheduledThreadPoolExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(ExceptionLoggingScheduler.class);

  public ExceptionLoggingScheduler(ThreadFactory threads) {
    super(1, threads);
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    if (task instanceof Future<?> future && future.state() == Future.State.FAILED) {
      LOG.error("a scheduled task failed", future.exceptionNow());
    }
  }
}
