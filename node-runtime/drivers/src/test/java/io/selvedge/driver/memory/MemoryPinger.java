// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * A pinger with a virtual clock, whose listeners and tasks run within {@link #advance}. Replies
 * take one millisecond. Not thread-safe.
 */
public final class MemoryPinger implements IcmpPinger {
    private final PriorityQueue<TimedTask> tasks =
            new PriorityQueue<>(
                    Comparator.comparingLong(TimedTask::at).thenComparingLong(TimedTask::order));
    private final Set<IpAddress> responding = new HashSet<>();
    private final Set<IpAddress> missingSources = new HashSet<>();
    private final List<Series> opened = new ArrayList<>();
    private long now;
    private long order;

    private record TimedTask(long at, long order, Runnable task) {}

    /** Returns the mutable set of the addresses that reply. */
    public Set<IpAddress> responding() {
        return responding;
    }

    /** Returns the mutable set of the source addresses that the host does not have. */
    public Set<IpAddress> missingSources() {
        return missingSources;
    }

    /** Returns the series whose first request has become due. */
    public List<Series> opened() {
        return opened;
    }

    public long nowMillis() {
        return now;
    }

    /** Runs everything that is due within the given time. */
    public void advance(long millis) {
        long end = now + millis;
        while (!tasks.isEmpty() && tasks.element().at() <= end) {
            var next = tasks.remove();
            now = next.at();
            next.task().run();
        }
        now = end;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(new TimedTask(now, order++, task));
    }

    @Override
    public Runnable start(Series series, int delayMillis, EchoListener listener) {
        var stopped = new AtomicBoolean();
        BiConsumer<Integer, Runnable> after =
                (millis, task) ->
                        tasks.add(
                                new TimedTask(
                                        now + millis,
                                        order++,
                                        () -> {
                                            if (!stopped.get()) {
                                                task.run();
                                            }
                                        }));
        after.accept(
                delayMillis,
                () -> {
                    opened.add(series);
                    if (missingSources.contains(series.format().source())) {
                        listener.onEnd(new IOException("no address " + series.format().source()));
                    } else {
                        round(series, 0, new int[1], after, listener);
                    }
                });
        return () -> stopped.set(true);
    }

    private void round(
            Series series,
            long round,
            int[] results,
            BiConsumer<Integer, Runnable> after,
            EchoListener listener) {
        for (var target : series.targets()) {
            boolean answered = responding.contains(target);
            after.accept(
                    answered ? 1 : series.timeoutMillis(),
                    () -> {
                        listener.onEcho(new Echo(target, round, answered ? 1 : Echo.LOST));
                        if (++results[0] / series.targets().size() == series.rounds()) {
                            after.accept(0, () -> listener.onEnd(null));
                        }
                    });
        }
        if (round + 1 < series.rounds()) {
            after.accept(
                    series.periodMillis(),
                    () -> round(series, round + 1, results, after, listener));
        }
    }

    @Override
    public List<Echo> send(Series series) throws IOException {
        return new IcmpPinger() {
            @Override
            public Runnable start(Series started, int delayMillis, EchoListener listener) {
                var stop = MemoryPinger.this.start(started, delayMillis, listener);
                advance(started.rounds() * started.periodMillis() + started.timeoutMillis());
                return stop;
            }

            @Override
            public void execute(Runnable task) {
                MemoryPinger.this.execute(task);
            }
        }.send(series);
    }
}
