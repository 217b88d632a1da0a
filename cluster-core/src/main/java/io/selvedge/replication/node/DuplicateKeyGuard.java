// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Backoff;
import io.selvedge.model.Version;
import org.jspecify.annotations.Nullable;

/**
 * Detects another node that uses this node's record key.
 * <p>A record that has this node's key but was not written by this process may come from an earlier incarnation, so the node republishes its records with higher versions. If the conflict recurs after {@value #MAX_ATTEMPTS} attempts with backoff, another running node has the key. This node then stops publishing and reports the problem. Time is measured in ticks, so clock jumps have no effect.
 */
final class DuplicateKeyGuard {
    static final int TIMES = 3;

    /**
     * The number of ticks without a conflict after which the attempt counter is reset.
     */
    static final int CALM_TICKS = 1_200;

    private @Nullable Version seen;
    private int done;
    private long tick;
    private long due;
    private long calmAt;

    /**
     * The action that the node must take after a tick.
     */
    sealed interface Step {}

    record Wait() implements Step {}

    record GoAbove(Version seen) implements Step {}

    record FallSilent(Version seen) implements Step {}

    void seen(Version version) {
        if (seen == null) {
            due = tick + Backoff.delayAfter(2, done, Long.MAX_VALUE);
        }
        if (seen == null || version.compareTo(seen) > 0) {
            seen = version;
        }
        calmAt = tick + CALM_TICKS;
    }

    /**
     * Returns whether this node has stopped publishing because another node uses its key.
     */
    boolean isSilent() {
        return done > TIMES;
    }

    Step tick() {
        tick++;
        if (tick >= calmAt && seen == null && !isSilent()) {
            done = 0;
        }
        var above = seen;
        if (above == null || tick < due) {
            return new Wait();
        }
        seen = null;
        if (done < TIMES) {
            done++;
            return new GoAbove(above);
        }
        boolean news = !isSilent();
        done = TIMES + 1;
        return news ? new FallSilent(above) : new Wait();
    }
}
