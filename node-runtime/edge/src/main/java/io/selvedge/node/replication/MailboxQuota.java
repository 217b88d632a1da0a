// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import io.selvedge.node.status.Backlog;
import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Counts what waits in a mailbox, so that it stays bounded and no sender takes the room of another.
 * Thread-safe: sockets enter, the actor leaves.
 *
 * @param <S> who sends
 */
final class MailboxQuota<S> {
    /** What a message takes on the heap beside its bytes, about. */
    private static final int OVERHEAD = 256;

    private static final Duration LATE = Duration.ofMillis(500);
    private static final Duration STALE = Duration.ofSeconds(10);

    private final Map<S, Integer> waiting = new HashMap<>();
    private int bytes;
    private int messages;
    private int overrun;
    private long shed;

    /** Whether there is room for a message of this size; if so, it waits from now on. */
    synchronized boolean enter(S from, int size) {
        int cost = size + OVERHEAD;
        int known = waiting.getOrDefault(from, 0);
        if (known + cost > FloodLimits.MAX_SENDER_MAILBOX_BYTES
                || bytes + cost > FloodLimits.MAX_MAILBOX_BYTES) {
            shed();
            return false;
        }
        waiting.put(from, known + cost);
        bytes += cost;
        messages++;
        return true;
    }

    /** A message is not let in. */
    synchronized void shed() {
        overrun++;
        shed++;
    }

    /** A message that was let in is being looked at. */
    synchronized void leave(S from, int size) {
        int cost = size + OVERHEAD;
        waiting.computeIfPresent(from, (_, known) -> known > cost ? known - cost : null);
        bytes = Math.max(0, bytes - cost);
        messages = Math.max(0, messages - 1);
    }

    /**
     * Whether a message that has left is shed after all. Who is behind begins no conversation, so
     * that those which have begun come to their end; an answer to what was asked long ago would
     * only be followed by more questions.
     *
     * @param opens whether it begins one
     */
    synchronized boolean isTooLate(Duration waited, BooleanSupplier opens) {
        boolean late =
                backlog().isLong()
                        && waited.compareTo(LATE) > 0
                        && (waited.compareTo(STALE) > 0 || opens.getAsBoolean());
        if (late) {
            shed();
        }
        return late;
    }

    synchronized Backlog backlog() {
        return new Backlog(messages, shed);
    }

    /** How many found no room since the last call. */
    synchronized int takeOverrun() {
        int taken = overrun;
        overrun = 0;
        return taken;
    }
}
