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
 * Sees to it that a node that no longer works ends, for its unit starts another, and its tunnels
 * stand meanwhile: when a thread died of what nobody caught, or a part is silent for a minute.
 * Tells systemd that all is well while it is (sd_notify(3), {@code WatchdogSec} of the unit).
 */
public final class Watchdog {
    /** Time between two looks. */
    public static final Duration LOOK = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

    /** With the time between two looks, ten seconds. */
    private static final Duration SAID_AFTER = Duration.ofSeconds(8);

    /** What hangs is ended after so long: a machine that was frozen thaws all at once. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    /** Looks between two signs of life. */
    private static final int NOTIFY_EVERY = 10;

    private final LivenessCheck node;
    private final LongSupplier nanos;
    private final Consumer<String> systemd;
    private final Consumer<String> end;
    private int looks;
    private long lookedAt;
    private long wellAt;

    public Watchdog(LivenessCheck node) {
        this(
                node,
                System::nanoTime,
                System.getenv("NOTIFY_SOCKET") == null ? _ -> {} : Watchdog::notify,
                why -> halt(why, null));
    }

    /**
     * @param systemd told each state
     * @param end told why the process has to end
     */
    Watchdog(
            LivenessCheck node,
            LongSupplier nanos,
            Consumer<String> systemd,
            Consumer<String> end) {
        this.node = node;
        this.nanos = nanos;
        this.systemd = systemd;
        this.end = end;
        this.lookedAt = nanos.getAsLong();
        this.wellAt = lookedAt;
        node.begun().thenRun(() -> systemd.accept("READY=1"));
    }

    /** From now on no thread dies alone. */
    public static void guardThreads() {
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, end) -> halt("thread '" + thread.getName() + "' died", end));
    }

    public void look() {
        long now = nanos.getAsLong();
        var silent = node.hung();
        if (silent.isEmpty() || now - lookedAt > 2 * GRACE.toNanos()) {
            wellAt = now;
        }
        lookedAt = now;
        if (now - wellAt > GRACE.toNanos()) {
            end.accept("parts hang: " + silent);
            return;
        }
        node.sayHung(SAID_AFTER);
        if (looks++ % NOTIFY_EVERY == 0) {
            systemd.accept("WATCHDOG=1");
        }
    }

    public static void halt(String why, @Nullable Throwable cause) {
        try {
            LOG.atError()
                    .setCause(cause)
                    .log("{}; the process ends, and its unit starts another", why);
        } finally {
            Runtime.getRuntime().halt(ExitCode.HUNG.code());
        }
    }

    private static void notify(String state) {
        try {
            new ProcessBuilder("systemd-notify", state).inheritIO().start();
        } catch (IOException absent) {
            LOG.atWarn().setCause(absent).log("systemd was not told {}", state);
        }
    }
}
