// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.failure;

import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the failure of a component as a warning that {@code doctor} shows, and logs it once. Use
 * it instead of a logger. As with a logger, the whole process has one destination.
 *
 * <p>Reporters with the same code share one warning, which states the earliest failure and has the
 * others as details. Thread-safe.
 */
public final class FailureReporter {
  private static final Logger LOG = LoggerFactory.getLogger(FailureReporter.class);

  /** The published problems, oldest first. Also the lock for all state. */
  private static final Map<FailureReporter, Problem> RAISED = new LinkedHashMap<>();

  private static final FailureReporter BUGS =
      new FailureReporter(
          "internal-error", "report it with the file from 'selvedge support-bundle --to FILE'");

  private static BiConsumer<String, @Nullable Problem> destination =
      (_, problem) -> {
        if (problem != null) {
          LOG.warn("{}", problem.toFullText());
        }
      };

  private final String code;
  private final String fix;
  private final long graceNanos;
  private final long expiryNanos;
  private volatile boolean failing;
  private boolean expiryScheduled;
  private long firstNanos;
  private long lastNanos;

  public FailureReporter(String code, String fix) {
    this(code, fix, Duration.ofSeconds(30), Duration.ofMinutes(10));
  }

  FailureReporter(String code, String fix, Duration grace, Duration expiry) {
    this.code = code;
    this.fix = fix;
    this.graceNanos = grace.toNanos();
    this.expiryNanos = expiry.toNanos();
  }

  /** Creates a reporter for a part of the authority. These parts usually fail together. */
  public static FailureReporter ofAuthority() {
    return new FailureReporter("authority", "");
  }

  /** Sets the receiver of each code's problem, which is null when cleared. It must not block. */
  public static void publishTo(BiConsumer<String, @Nullable Problem> problems) {
    synchronized (RAISED) {
      destination = problems;
    }
  }

  /** Reports an unexpected exception, and logs its stack trace. */
  public static void bug(String message, Throwable thrown) {
    LOG.error(message, thrown);
    BUGS.occurred(message, null);
  }

  /** Reports a failed attempt. It is ignored until the attempts have failed for 30 seconds. */
  public void retrying(String message, @Nullable Throwable cause) {
    LOG.debug(message, cause);
    report(message, cause, graceNanos);
  }

  /** Reports a failure at once. Like a failed attempt, it expires after ten quiet minutes. */
  public void occurred(String message, @Nullable Throwable cause) {
    report(message, cause, 0);
  }

  /** Reports a failure that is not retried, and so does not expire. */
  public void persists(String message, @Nullable Throwable cause) {
    var text = cause == null ? message : message + ": " + TextFormatting.message(cause);
    var problem = ProblemSummary.of(Problem.warning(text, fix));
    synchronized (RAISED) {
      failing = true;
      RAISED.put(this, problem);
      publish();
    }
  }

  /** A step that may fail temporarily. */
  public interface Task {
    void run() throws IOException, InterruptedException;
  }

  /** Runs a task every five seconds, until it succeeds or the thread is interrupted. */
  public void retry(String message, Task task) {
    try {
      while (true) {
        try {
          task.run();
          return;
        } catch (IOException failed) {
          occurred(message, failed);
          Thread.sleep(5_000);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      clear();
    }
  }

  /** Reports a success. */
  public void clear() {
    if (failing) {
      synchronized (RAISED) {
        failing = false;
        if (RAISED.remove(this) != null) {
          publish();
        }
      }
    }
  }

  private void report(String message, @Nullable Throwable cause, long grace) {
    synchronized (RAISED) {
      lastNanos = System.nanoTime();
      if (!failing) {
        failing = true;
        firstNanos = lastNanos;
      }
      if (lastNanos - firstNanos >= grace) {
        persists(message, cause);
      }
      if (!expiryScheduled) {
        expire();
      }
    }
  }

  private void expire() {
    synchronized (RAISED) {
      long left = lastNanos + expiryNanos - System.nanoTime();
      expiryScheduled = left > 0;
      if (expiryScheduled) {
        CompletableFuture.delayedExecutor(left, TimeUnit.NANOSECONDS).execute(this::expire);
      } else {
        clear();
      }
    }
  }

  private void publish() {
    destination.accept(
        code,
        RAISED.entrySet().stream()
            .filter(each -> each.getKey().code.equals(code))
            .map(Map.Entry::getValue)
            .reduce((first, next) -> first.withDetails(next.message()))
            .orElse(null));
  }
}
