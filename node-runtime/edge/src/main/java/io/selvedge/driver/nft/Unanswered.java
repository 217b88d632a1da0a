// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.Commands;
import io.selvedge.plan.NodeDefaults;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells when a pod begins to talk TCP through a tunnel and is not answered: its first packet is
 * sent again, a second later. The kernel says so by itself, for a quota that is used up, so it
 * costs nothing while pods are answered. In a table of its own: on a kernel without quotas there is
 * none, and others have to notice. Thread-safe.
 */
public final class Unanswered {
    public static final String NAME = "selvedge-unanswered";
    public static final String TABLE = "inet " + NAME;

    private static final Logger LOG = LoggerFactory.getLogger(Unanswered.class);

    /** At least between two signs: pods may ask for what is not there, again and again. */
    private static final Duration REST = Duration.ofSeconds(30);

    /** Before the table is made anew: whoever took it may not be done yet. */
    private static final Duration SETTLING = Duration.ofSeconds(5);

    private static final String RULES =
            """
            add table %1$s
            delete table %1$s
            table %1$s {
            	quota first { over 1 bytes }
            	chain forward {
            		type filter hook forward priority mangle; policy accept;
            		tcp flags & (syn | ack) == syn oifname { "%2$s", "%3$s" } ct state new ct status confirmed quota name "first"
            	}
            }
            """
                    .formatted(TABLE, NodeDefaults.RELAY_DEVICE, NodeDefaults.DIRECT_DEVICE);

    private final Commands commands;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean rests = new AtomicBoolean();
    private volatile long restsUntil = System.nanoTime();

    public Unanswered(Commands commands) {
        this.commands = commands;
    }

    /** Runs the listener, in a thread of whoever hears the sign, once in a while. */
    public void onSign(Runnable listener) {
        listeners.add(listener);
    }

    /** The sign was heard. */
    public void heard() {
        listeners.forEach(Runnable::run);
        watch();
    }

    /** Has the kernel watch, soon, also when it did before. */
    public void watch() {
        if (rests.compareAndSet(false, true)) {
            long pause = Math.max(restsUntil - System.nanoTime(), SETTLING.toNanos());
            Thread.ofVirtual()
                    .name("unanswered")
                    .start(() -> {
                        LockSupport.parkNanos(pause);
                        restsUntil = System.nanoTime() + REST.toNanos();
                        rests.set(false);
                        arm();
                    });
        }
    }

    private void arm() {
        try {
            var made = commands.attempt(Map.of(), RULES, List.of("nft", "-f", "-"));
            if (made.exit() != 0) {
                LOG.atInfo().log("pods' TCP is looked after each minute only: {}", made.stderr());
            }
        } catch (IOException failed) {
            LOG.atWarn().setCause(failed).log("pods' TCP is looked after each minute only");
        }
    }
}
