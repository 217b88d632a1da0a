// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.model.Hlc;
import io.selvedge.model.TimestampedReport;
import java.util.List;

/** A line of the file of an outbox. The first is a {@link Head}; the file is the row of them. */
public sealed interface OutboxLine {
    /** Numbers, epochs and milliseconds of a node's clock stay below, however long it lives. */
    long BELOW = 1L << 48;

    /** Whether an outbox can have written it. */
    default boolean isPossible() {
        return switch (this) {
            case Head(long epoch, long last, var hlc) ->
                    isCount(epoch) && isCount(last) && isCount(hlc.millis());
            case Entry(long epoch, long number, var what) ->
                    isCount(epoch)
                            && isCount(number)
                            && number > 0
                            && isCount(what.report().numbers())
                            && isCount(what.hlc().millis());
            case Acknowledged(long epoch, long upTo) -> isCount(epoch) && isCount(upTo);
        };
    }

    /**
     * How many of these lines, from the first, follow each other as they do in a file that has lost
     * none.
     */
    static int inSequence(List<OutboxLine> lines) {
        long last = BELOW;
        for (int i = 0; i < lines.size(); i++) {
            switch (lines.get(i)) {
                case Head head -> last = head.last();
                case Entry(_, long number, var what) -> {
                    if (number > last + 1) {
                        return i;
                    }
                    last = Math.max(last, number + what.report().numbers() - 1);
                }
                case Acknowledged(_, long upTo) -> {
                    if (upTo > last) {
                        return i;
                    }
                }
            }
        }
        return lines.size();
    }

    private static boolean isCount(long number) {
        return number >= 0 && number < BELOW;
    }

    /**
     * What the lines that follow go on from.
     *
     * @param epoch the current one; 0 while the outbox asks for one
     * @param last the last number given before the lines that follow
     * @param hlc of the last report, or later
     */
    record Head(long epoch, long last, Hlc hlc) implements OutboxLine {}

    /** A report, numbered; of epoch 0 while the outbox has none. */
    record Entry(long epoch, long number, TimestampedReport what) implements OutboxLine {}

    /** All reports of the epoch up to this number were acknowledged. */
    record Acknowledged(long epoch, long upTo) implements OutboxLine {}
}
