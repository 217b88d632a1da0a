// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Switches an IKE daemon with userspace ESP to the SCHED_BATCH scheduling policy while its packet
 * rate is high. Thread-safe.
 *
 * <p>Each packet passes through three daemon threads. Under the default policy, a woken thread
 * preempts the thread that woke it; SCHED_BATCH prevents that (see sched(7)). SCHED_BATCH adds
 * latency for single packets on a busy host, so the default policy is restored when the rate drops.
 */
final class IkeCpuSchedulingTuner {
    /**
     * The combined inbound and outbound packet rate that enables batch scheduling. Probes and
     * gossip stay below this rate in a fabric of any size.
     */
    static final int PACKETS_PER_SECOND = 5_000;

    private static final long SAMPLE_INTERVAL_MILLIS = 900;

    private final CommandRunner host;
    private long packets = Long.MAX_VALUE;
    private long sampledAt = Long.MIN_VALUE / 2;

    /** The ID of the process whose scheduling policy was last set, or -1 initially. */
    private long configuredPid = -1;

    private boolean batchEnabled;

    IkeCpuSchedulingTuner(CommandRunner host) {
        this.host = host;
    }

    /**
     * Records the total packet count of the daemon's CHILD_SAs, and changes the scheduling policy
     * if necessary.
     *
     * @param millis the current time from a monotonic clock, in milliseconds
     */
    synchronized void recordPacketCount(
            long totalPackets, long millis, Supplier<@Nullable ProcessHandle> daemon)
            throws IOException {
        if (millis - sampledAt < SAMPLE_INTERVAL_MILLIS) {
            return;
        }
        boolean first = packets == Long.MAX_VALUE;
        boolean bulk =
                totalPackets - packets
                        > (millis - sampledAt)
                                * PACKETS_PER_SECOND
                                / (batchEnabled ? 2_000 : 1_000);
        packets = totalPackets;
        sampledAt = millis;
        var process = !first && (bulk || batchEnabled || configuredPid < 0) ? daemon.get() : null;
        if (process != null && (bulk != batchEnabled || process.pid() != configuredPid)) {
            configuredPid = process.pid();
            batchEnabled = bulk;
            host.attempt(
                    Map.of(),
                    "",
                    List.of(
                            "chrt",
                            "--all-tasks",
                            bulk ? "--batch" : "--other",
                            "--pid",
                            "0",
                            Long.toString(configuredPid)));
        }
    }
}
