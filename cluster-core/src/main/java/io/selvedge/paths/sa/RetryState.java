// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import io.selvedge.model.Backoff;
import org.jspecify.annotations.Nullable;

/**
 * When something may be tried next, the pause after that, and how often it was; in milliseconds.
 */
public record RetryState(long notBefore, long pause, int tries) {
    public static RetryState after(@Nullable RetryState last, long now, long min, long max) {
        long pause = last == null ? min : Backoff.delayAfter(last.pause(), 1, max);
        return new RetryState(now + pause, pause, last == null ? 1 : last.tries() + 1);
    }

    /**
     * With pauses that are an eighth of all the time since the first: a peer that does not know of
     * the tunnel yet refuses at once, and will take it as soon as it does.
     */
    static RetryState soonAfter(@Nullable RetryState last, long now, long min, long max) {
        if (last == null) {
            return after(null, now, min, max);
        }
        long pause = Math.min(last.pause() + last.pause() / 8, max);
        return new RetryState(now + pause, pause, last.tries() + 1);
    }

    public static boolean isDue(@Nullable RetryState last, long now) {
        return last == null || now >= last.notBefore();
    }
}
