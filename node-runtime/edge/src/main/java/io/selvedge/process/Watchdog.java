// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.LivenessCheck;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Terminates the process when the node agent stops working, so that systemd restarts it. Tunnels
 * stay up during the restart.
 *
 * <p>The watchdog triggers if a thread dies of an uncaught exception, or if a component sends no
 * heartbeat for a minute. While the agent works, the watchdog sends keep-alive notifications to
 * systemd (see sd_notify(3) and the unit's {@code WatchdogSec}).
 */
public final class Watchdog {
  /** The interval between two liveness checks. */
  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /**
   * The time without a heartbeat after which a component is reported as a fault. With the check
   * interval added, the fault appears within 10 s.
   */
  private static final Duration REPORT_AFTER = Duration.ofSeconds(8);

  /**
   * The grace period before a hung process is terminated. It lets all components catch up after the
   * whole host was suspended.
   */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  /** The number of liveness checks between two keep-alive notifications to systemd. */
  private static final int NOTIFY_EVERY = 10;

  private final LivenessCheck node;
  private final LongSupplier nanos;
  private final Consumer<String> systemd;
  private final Consumer<String> terminate;
  private int checks;
  private long checkedAt;
  private long healthyAt;

  public Watchdog(LivenessCheck node) {
    this(
        node,
        System::nanoTime,
        System.getenv("NOTIFY_SOCKET") == null ? _ -> {} : Watchdog::notify,
        reason -> halt(reason, null));
  }

  /**
   * Creates a watchdog with a custom clock and actions, for tests.
   *
   * @param systemd receives each sd_notify state, such as {@code READY=1}
   * @param terminate terminates the process; receives the reason
   */
  Watchdog(
      LivenessCheck node,
      LongSupplier nanos,
      Consumer<String> systemd,
      Consumer<String> terminate) {
    this.node = node;
    this.nanos = nanos;
    this.systemd = systemd;
    this.terminate = terminate;
    this.checkedAt = nanos.getAsLong();
    this.healthyAt = checkedAt;
    node.started().thenRun(() -> systemd.accept("READY=1"));
  }

  /** Makes an uncaught exception in any thread terminate the process. */
  public static void haltOnUncaughtException() {
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) ->
        halt("thread '" + thread.getName() + "' died of an uncaught exception", thrown));
  }

  public void check() {
    long now = nanos.getAsLong();
    var hung = node.hung();
    if (hung.isEmpty() || now - checkedAt > 2 * GRACE_PERIOD.toNanos()) {
      healthyAt = now;
    }
    checkedAt = now;
    if (now - healthyAt > GRACE_PERIOD.toNanos()) {
      terminate.accept("components are hung: " + hung);
      return;
    }
    node.reportHung(REPORT_AFTER);
    if (checks++ % NOTIFY_EVERY == 0) {
      systemd.accept("WATCHDOG=1");
    }
  }

  public static void halt(String reason, @Nullable Throwable cause) {
    try {
      LOG.error("{}; exiting so that the node agent is restarted", reason, cause);
    } finally {
      Runtime.getRuntime().halt(ExitCode.HUNG.code());
    }
  }

  private static void notify(String state) {
    try {
      new ProcessBuilder("systemd-notify", state).inheritIO().start();
    } catch (IOException absent) {
      LOG.warn("failed to send {} to systemd", state, absent);
    }
  }
}
