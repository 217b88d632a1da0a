// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What takes seconds to find out, for it sends packets and runs programs: one thing at a time, and
 * on a busy machine seldom. Owned by one thread; times are milliseconds of a clock that never
 * jumps.
 */
final class DiagnosisQueue {
    /** When something was last searched that never was. */
    static final long NEVER = Long.MIN_VALUE / 2;

    private static final Logger LOG = LoggerFactory.getLogger(DiagnosisQueue.class);

    /** Between two searches while the machine has more to do than it can. */
    private static final long URGENT_BUSY_MILLIS = 5_000;

    private static final long BUSY_MILLIS = 10_000;

    /** For each so many peers it rests once more: of many, some are always silent. */
    private static final int PEERS = 4;

    private final Executor owner;
    private final BooleanSupplier busy;
    private final LongSupplier millis;
    private final List<Wish> wishes = new ArrayList<>();
    private boolean searching;
    private long searchedAt = NEVER;

    /** Blocks until it has found it out. */
    @FunctionalInterface
    interface Search<T> {
        T find() throws IOException;
    }

    /**
     * One that waits for its turn: what is urgent goes first, then what was searched longest ago.
     */
    private record Wish(boolean urgent, long last, Runnable begin) {
        static final Comparator<Wish> TURN =
                Comparator.comparing(Wish::urgent).reversed().thenComparingLong(Wish::last);
    }

    /**
     * @param owner runs what it is given on the thread that owns this
     * @param busy whether the machine has more to do than it can
     */
    DiagnosisQueue(Executor owner, BooleanSupplier busy, LongSupplier millis) {
        this.owner = owner;
        this.busy = busy;
        this.millis = millis;
    }

    /**
     * Wishes for a search in this round; in the next it is to be wished for again.
     *
     * @param last when the same was searched before, or {@link #NEVER}
     * @param begin called if it is its turn
     * @param taken told what was found, if anything was
     */
    <T> void want(boolean urgent, long last, Supplier<Search<T>> begin, Consumer<T> taken) {
        wishes.add(new Wish(urgent, last, () -> search(begin.get(), taken)));
    }

    /** Ends a round among so many peers: begins the search whose turn it is, if one may begin. */
    void endRound(int peers) {
        wishes.stream()
                .min(Wish.TURN)
                .filter(next -> mayBegin(next, peers))
                .ifPresent(next -> next.begin().run());
        wishes.clear();
    }

    private boolean mayBegin(Wish next, int peers) {
        long rest =
                (next.urgent() ? URGENT_BUSY_MILLIS : BUSY_MILLIS)
                        * Math.clamp(peers / PEERS, 1, 4);
        return !searching && (millis.getAsLong() - searchedAt >= rest || !busy.getAsBoolean());
    }

    private <T> void search(Search<T> search, Consumer<T> taken) {
        searching = true;
        Thread.ofVirtual()
                .name("search")
                .start(() -> {
                    Runnable result = () -> {};
                    try {
                        T found = search.find();
                        result = () -> taken.accept(found);
                    } catch (IOException | RuntimeException failed) {
                        LOG.atWarn().setCause(failed).log("nothing found out");
                    } finally { // After an error, too: no other search begins before.
                        var told = result;
                        owner.execute(() -> {
                            searching = false;
                            searchedAt = millis.getAsLong();
                            told.run();
                        });
                    }
                });
    }
}
