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
 * Schedules slow diagnostic tasks that send packets and run programs. Runs one task at a time, and rate-limits tasks while the host is overloaded. Not thread-safe. Times are milliseconds on a monotonic clock.
 */
final class DiagnosisQueue {
    /**
     * The last-run time of a task that has never run.
     */
    static final long NEVER = Long.MIN_VALUE / 2;

    private static final Logger LOG = LoggerFactory.getLogger(DiagnosisQueue.class);

    /**
     * The minimum interval before an urgent task while the host is overloaded. Other tasks wait for {@link #BUSY_MILLIS}.
     */
    private static final long URGENT_BUSY_MILLIS = 5_000;

    private static final long BUSY_MILLIS = 10_000;

    /**
     * The interval between tasks on an overloaded host is multiplied by the number of peers divided by this value, up to a factor of 4. With many peers, some are always unreachable.
     */
    private static final int PEERS = 4;

    private final Executor owner;
    private final BooleanSupplier busy;
    private final LongSupplier millis;
    private final List<Wish> wishes = new ArrayList<>();
    private boolean searching;
    private long searchedAt = NEVER;

    /**
     * A blocking diagnostic task that returns a result.
     */
    @FunctionalInterface
    interface Search<T> {
        T find() throws IOException;
    }

    /**
     * A request to run a task. Urgent requests go first, followed by the task that ran longest ago.
     */
    private record Wish(boolean urgent, long last, Runnable begin) {
        static final Comparator<Wish> TURN =
                Comparator.comparing(Wish::urgent).reversed().thenComparingLong(Wish::last);
    }

    /**
     * Creates an empty queue.
     * @param owner runs callbacks on the thread that owns this queue
     * @param busy reports whether the host is overloaded
     */
    DiagnosisQueue(Executor owner, BooleanSupplier busy, LongSupplier millis) {
        this.owner = owner;
        this.busy = busy;
        this.millis = millis;
    }

    /**
     * Requests a task for this round. A request that is not selected is discarded and must be repeated in the next round.
     * @param lastRun the time at which the same task last ran, or {@link #NEVER}
     * @param start creates the task if the request is selected
     * @param onResult receives the result if the task succeeds
     */
    <T> void want(boolean urgent, long last, Supplier<Search<T>> begin, Consumer<T> taken) {
        wishes.add(new Wish(urgent, last, () -> search(begin.get(), taken)));
    }

    /**
     * Finishes a round and starts the highest-priority requested task, if the rate limit for this number of peers allows it.
     */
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
                        LOG.atWarn().setCause(failed).log("failed to run a path diagnosis");
                    } finally { // Also after an Error, because no other task can start until this
                                // runs.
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
