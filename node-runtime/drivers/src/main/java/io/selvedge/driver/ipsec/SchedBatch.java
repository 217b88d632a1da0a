// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.Commands;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Switches an IKE daemon with userspace ESP to the SCHED_BATCH scheduling policy while its packet rate is high. Thread-safe.
 * <p>Each packet passes through three daemon threads. Under the default policy, a woken thread preempts the thread that woke it; SCHED_BATCH prevents that (see sched(7)). SCHED_BATCH adds latency for single packets on a busy host, so the default policy is restored when the rate drops.
 */
final class SchedBatch {
    /**
     * The combined inbound and outbound packet rate that enables batch scheduling. Probes and gossip stay below this rate in a fabric of any size.
     */
    static final int PACKETS_PER_SECOND = 5_000;

    private static final long LOOK_MILLIS = 900;

    private final Commands host;
    private long packets = Long.MAX_VALUE;
    private long lookedAt = Long.MIN_VALUE / 2;

    /**
     * The ID of the process whose scheduling policy was last set, or -1 initially.
     */
    private long told = -1;

    private boolean batches;

    SchedBatch(Commands host) {
        this.host = host;
    }

    /**
     * Records the total packet count of the daemon's CHILD_SAs, and changes the scheduling policy if necessary.
     * @param millis the current time from a monotonic clock, in milliseconds
     */
    synchronized void count(long all, long millis, Supplier<@Nullable ProcessHandle> daemon)
            throws IOException {
        if (millis - lookedAt < LOOK_MILLIS) {
            return;
        }
        boolean first = packets == Long.MAX_VALUE;
        boolean bulk =
                all - packets
                        > (millis - lookedAt) * PACKETS_PER_SECOND / (batches ? 2_000 : 1_000);
        packets = all;
        lookedAt = millis;
        var process = !first && (bulk || batches || told < 0) ? daemon.get() : null;
        if (process != null && (bulk != batches || process.pid() != told)) {
            told = process.pid();
            batches = bulk;
            host.attempt(
                    Map.of(),
                    "",
                    List.of(
                            "chrt",
                            "--all-tasks",
                            bulk ? "--batch" : "--other",
                            "--pid",
                            "0",
                            Long.toString(told)));
        }
    }
}
