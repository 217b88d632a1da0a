// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The answers that knocks have had without a gap. Owned by one thread; times are milliseconds of a
 * clock that never jumps.
 */
final class IkeProbeLog {
    /** Answers by one way that decide for it: those of three seconds. */
    static final int ANSWERS = 6;

    /** Answers that lie further apart are counted anew. */
    private static final long GAP_MILLIS = 2_500;

    private final Map<IkeProbe, Answers> answers = new HashMap<>();

    private record Answers(int count, long since, long at) {}

    void answered(IkeProbe knock, long now) {
        var known = lately(knock, now);
        answers.put(
                knock,
                known == null
                        ? new Answers(1, now, now)
                        : new Answers(known.count() + 1, known.since(), now));
    }

    boolean isAnswered(IkeProbe knock, long now) {
        return lately(knock, now) != null;
    }

    /** Whether enough have come, the first and the last so far apart at least. */
    boolean decides(IkeProbe knock, long span, long now) {
        var known = lately(knock, now);
        return known != null && known.count() >= ANSWERS && known.at() - known.since() >= span;
    }

    /** Forgets all others. */
    void retain(Set<IkeProbe> knocks) {
        answers.keySet().retainAll(knocks);
    }

    private @Nullable Answers lately(IkeProbe knock, long now) {
        var known = answers.get(knock);
        return known == null || now - known.at() > GAP_MILLIS ? null : known;
    }
}
