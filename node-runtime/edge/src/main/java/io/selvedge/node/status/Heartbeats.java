// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/** When each part of a node last showed that its thread runs. Thread-safe. */
public final class Heartbeats {
    private final LongSupplier nanos;
    private final Map<String, Long> last = new ConcurrentHashMap<>();

    /** With a clock that never jumps. */
    public Heartbeats(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Says that a part runs; it is expected to say so every second or two from now on. */
    public void beat(String part) {
        last.put(part, nanos.getAsLong());
    }

    /** Says that a part is beyond help: it counts as silent for a day. */
    public void giveUp(String part) {
        last.put(part, nanos.getAsLong() - Duration.ofDays(1).toNanos());
    }

    /** Says that a part waits for work, for however long. */
    public void rest(String part) {
        last.remove(part);
    }

    /** The parts that have been silent for longer, and for how long. */
    public SortedMap<String, Duration> silentFor(Duration patience) {
        long now = nanos.getAsLong();
        var silent = new TreeMap<String, Duration>();
        last.forEach((part, at) -> {
            var silence = Duration.ofNanos(now - at);
            if (silence.compareTo(patience) > 0) {
                silent.put(part, silence);
            }
        });
        return silent;
    }
}
