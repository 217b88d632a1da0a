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
 * Has the threads of a daemon with ESP in userspace work in batches while packets come in bulk.
 * Each packet passes three of them, and one that is woken takes the processor from who woke it:
 * unless it is under SCHED_BATCH, see sched(7). That makes single packets wait on a busy host, so
 * it ends with the bulk. Thread-safe.
 */
final class SchedBatch {
    /** In and out; more than probes and gossip are, of whatever fabric. */
    static final int PACKETS_PER_SECOND = 5_000;

    private static final long LOOK_MILLIS = 900;

    private final Commands host;
    private long packets = Long.MAX_VALUE;
    private long lookedAt = Long.MIN_VALUE / 2;

    /** The process that was last told, and what; none at first. */
    private long told = -1;

    private boolean batches;

    SchedBatch(Commands host) {
        this.host = host;
    }

    /**
     * Notes how many packets all of its children have counted.
     *
     * @param millis of a clock that never jumps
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
