// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.FromNode;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a node may have the journal write; the rest waits on its own disk. Counted in reports, each
 * of which is an event and rows of the audit, for ever. Owned by one thread.
 */
public final class JournalQuota {
    /** What a message's commit costs. */
    static final int COMMIT = 4;

    /** The same for a new epoch, which an honest node asks for once in the life of its disk. */
    static final int EPOCH = 28;

    private final TokenBucket left;
    private final Consumer<FromNode> journaled;
    private @Nullable Receipt last;

    /**
     * @param journaled told of each message that was news to the journal
     */
    JournalQuota(TokenBucket left, Consumer<FromNode> journaled) {
        this.journaled = journaled;
        this.left = left;
    }

    /** What a node keeps to. */
    static JournalQuota kept() {
        return new JournalQuota(new TokenBucket(FloodLimits.JOURNAL_SEND, Instant.EPOCH), _ -> {});
    }

    /** What a gateway holds it to. */
    static JournalQuota granted(Consumer<FromNode> journaled) {
        return new JournalQuota(
                new TokenBucket(FloodLimits.JOURNAL_RECEIVE, Instant.EPOCH), journaled);
    }

    public boolean isSpent(Instant now) {
        return left.isEmpty(now);
    }

    /** May overdraw it. */
    public void spend(FromNode message) {
        left.take(cost(message));
    }

    /**
     * Gives back what a message cost that came twice, too early, or while the journal was away.
     *
     * @param receipt null where there is none
     */
    public void answered(FromNode message, @Nullable Receipt receipt) {
        if (receipt == null || receipt.equals(last)) {
            refund(message);
        } else {
            last = receipt;
            journaled.accept(message);
        }
    }

    void refund(FromNode message) {
        left.take(-cost(message));
    }

    static int cost(FromNode message) {
        return COMMIT
                + switch (message) {
                    case ReportMessage.Batch batch -> batch.reports().size();
                    case ReportMessage.Hello _ -> EPOCH;
                };
    }
}
