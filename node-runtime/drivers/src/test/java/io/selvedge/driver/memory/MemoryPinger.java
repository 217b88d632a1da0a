// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.icmp.IcmpPinger;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A pinger with a virtual clock, whose listeners and tasks run within {@link #advance}. Replies
 * take one millisecond by default. Not thread-safe.
 */
public final class MemoryPinger implements IcmpPinger {
  private final PriorityQueue<TimedTask> tasks =
      new PriorityQueue<>(
          Comparator.comparingLong(TimedTask::at).thenComparingLong(TimedTask::order));
  private final Set<IpAddress> responding = new HashSet<>();
  private final Set<IpAddress> missingSources = new HashSet<>();
  private final List<PingSeries> opened = new ArrayList<>();
  private final Map<IpAddress, Integer> roundTrips = new HashMap<>();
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
  public List<PingSeries> opened() {
    return opened;
  }

  public void setRoundTripMillis(IpAddress target, int millis) {
    roundTrips.put(target, millis);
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
  public Runnable start(PingSeries series, int delayMillis, EchoListener listener) {
    var session = new Session(series, listener);
    after(delayMillis, session::open);
    return () -> session.stopped = true;
  }

  private void after(long millis, Runnable task) {
    tasks.add(new TimedTask(now + millis, order++, task));
  }

  private final class Session {
    private final PingSeries series;
    private final EchoListener listener;
    private boolean stopped;
    private long results;

    Session(PingSeries series, EchoListener listener) {
      this.series = series;
      this.listener = listener;
    }

    void open() {
      if (!stopped) {
        opened.add(series);
        if (missingSources.contains(series.format().source())) {
          listener.onEnd(new IOException("no address " + series.format().source()));
        } else {
          round(0);
        }
      }
    }

    void round(long round) {
      if (!stopped) {
        series.targets().forEach(target -> send(target, round));
        if (round + 1 < series.rounds()) {
          after(series.periodMillis(), () -> round(round + 1));
        }
      }
    }

    void send(IpAddress target, long round) {
      var reported = new AtomicBoolean();
      if (responding.contains(target)) {
        int roundTripMillis = roundTrips.getOrDefault(target, 1);
        var reply = new EchoResult(target, round, roundTripMillis);
        after(
            roundTripMillis,
            () -> {
              if (!reported.getAndSet(true)) {
                report(reply);
              } else if (listener instanceof AdaptiveTimeoutListener adaptive) {
                adaptive.onLateReply(reply);
              }
            });
      }
      long sentAt = now;
      after(
          series.timeoutMillis(),
          () -> expire(new EchoResult(target, round, EchoResult.LOST), sentAt, reported));
    }

    void expire(EchoResult lost, long sentAt, AtomicBoolean reported) {
      long left =
          listener instanceof AdaptiveTimeoutListener adaptive
              ? sentAt + adaptive.timeoutMillis(lost.target()) - now
              : 0;
      if (left > 0) {
        after(left, () -> expire(lost, sentAt, reported));
      } else if (!reported.getAndSet(true)) {
        report(lost);
      }
    }

    void report(EchoResult echo) {
      if (!stopped || listener instanceof AdaptiveTimeoutListener) {
        listener.onEcho(echo);
      }
      if (++results / series.targets().size() == series.rounds()) {
        after(
            0,
            () -> {
              if (!stopped) {
                listener.onEnd(null);
              }
            });
      }
    }
  }

  @Override
  public List<EchoResult> send(PingSeries series) throws IOException {
    return new IcmpPinger() {
      @Override
      public Runnable start(PingSeries started, int delayMillis, EchoListener listener) {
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
