// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.fabric.gossip.TokenBucket;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessage.FromNode;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What an edge or a cloud agent may have the journal write; the rest waits on its own disk. Counted
 * in reports, each of which is an event and rows of the audit, for ever. Owned by one thread.
 */
public final class JournalShare {
    static final int PER_SECOND = 12;
    static final int AT_ONCE = 64;

    /** What a message's commit costs. */
    static final int COMMIT = 4;

    /** The same for a new epoch, which an honest node asks for once in the life of its disk. */
    static final int EPOCH = 28;

    /**
     * The messages that a gateway looks at: twice what the share has room for, as some come again.
     */
    public static final int MESSAGES_PER_SECOND = 2 * PER_SECOND / COMMIT;

    public static final int MESSAGES_AT_ONCE = 2 * AT_ONCE / COMMIT;

    private final TokenBucket left;
    private @Nullable Receipt last;

    private JournalShare(int perSecond, int atOnce) {
        left = new TokenBucket(perSecond, atOnce, Instant.EPOCH);
    }

    /** What a node keeps to. */
    static JournalShare kept() {
        return new JournalShare(PER_SECOND, AT_ONCE);
    }

    /** What a gateway holds it to: more, for batches come late, and twice. */
    public static JournalShare granted() {
        return new JournalShare(PER_SECOND * 4 / 3, 2 * AT_ONCE);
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
        }
    }

    void refund(FromNode message) {
        left.take(-cost(message));
    }

    private static int cost(FromNode message) {
        return COMMIT
                + switch (message) {
                    case ReportMessage.Batch batch -> batch.reports().size();
                    case ReportMessage.Hello _ -> EPOCH;
                };
    }
}
