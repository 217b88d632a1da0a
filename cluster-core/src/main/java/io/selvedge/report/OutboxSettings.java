// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.replication.gossip.RateClass;
import java.time.Duration;

/**
 * The bounds of an outbox.
 *
 * @param bytesMax of what is kept, on the heap and, about, on disk
 * @param datagram what a batch aims to stay below, in bytes, without its envelope
 * @param window batches on their way at once
 * @param resendMin the wait for an acknowledgement, first, and doubling up to
 * @param resendMax when none comes
 * @param tier of its node: all but hubs keep to a {@link JournalQuota}
 */
public record OutboxSettings(
        long bytesMax,
        int datagram,
        int window,
        Duration resendMin,
        Duration resendMax,
        RateClass tier) {
    public static final OutboxSettings DEFAULT =
            new OutboxSettings(
                    1 << 20,
                    1_090,
                    16,
                    Duration.ofMillis(500),
                    Duration.ofSeconds(15),
                    RateClass.AUTHORITY);

    public OutboxSettings with(long bytesMax, RateClass tier) {
        return new OutboxSettings(bytesMax, datagram, window, resendMin, resendMax, tier);
    }
}
