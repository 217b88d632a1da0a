// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.IcmpPinger.AdaptiveTimeoutListener;
import io.selvedge.driver.icmp.IcmpPinger.EchoListener;
import io.selvedge.driver.icmp.IcmpPinger.EchoResult;
import io.selvedge.driver.icmp.IcmpPinger.PingSeries;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.PathRttLossEstimator;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Sends one series of echo requests and matches the replies. Except for {@link #stop}, it is used
 * only by the thread of the {@link IcmpEchoEventLoop}. Times are values of {@link System#nanoTime}.
 */
final class IcmpEchoSession {
  /** The number of requests that are sent at once. Each delays the next group by 1 ms. */
  private static final int GROUP_SIZE = 4;

  /** The number of unexpected packets after which other sessions get their turn. */
  private static final int MAX_UNEXPECTED = 16;

  private static final long MAX_WAIT_NANOS = MILLISECONDS.toNanos(PathRttLossEstimator.MAX_MILLIS);

  private final CommandRunner namespace;
  private final PingSeries series;
  private final EchoListener listener;

  /** The requests without a result, by sequence number. */
  private final Map<Integer, PendingEcho> pending = new HashMap<>();

  /** The requests that were reported as lost and may still be answered, oldest first. */
  private final SequencedMap<Integer, PendingEcho> overdue = new LinkedHashMap<>();

  /** The pending requests by deadline. Answered requests are removed when they come first. */
  private final Queue<PendingEcho> deadlines =
      new PriorityQueue<>((a, b) -> Long.signum(a.deadline() - b.deadline()));

  private @Nullable IcmpEchoSocket socket;
  private volatile boolean stopped;
  private int sequence = ThreadLocalRandom.current().nextInt(1 << 16);
  private long round;
  private int nextTarget;
  private long roundAt;
  private long sendAt;

  private record PendingEcho(
      int sequence, IpAddress target, long round, long sentAt, long deadline) {
    PendingEcho until(long time) {
      return new PendingEcho(sequence, target, round, sentAt, time);
    }
  }

  IcmpEchoSession(
      CommandRunner namespace, PingSeries series, int delayMillis, EchoListener listener) {
    this.namespace = namespace;
    this.series = series;
    this.listener = listener;
    roundAt = System.nanoTime() + MILLISECONDS.toNanos(delayMillis);
    sendAt = roundAt;
  }

  /** Returns the socket's descriptor, or -1 before the first round. */
  int descriptor() {
    return socket == null ? -1 : socket.descriptor();
  }

  /** Returns the time until the next request or timeout. */
  long nanosUntilDue(long now) {
    long next = Long.MAX_VALUE;
    if (!stopped && round < series.rounds()) {
      next = sendAt - now;
    } else if (pending.isEmpty() && !overdue.isEmpty()) {
      next = overdue.lastEntry().getValue().deadline() - now;
    }
    return Math.min(next, nanosUntilTimeout(now));
  }

  private long nanosUntilTimeout(long now) {
    while (!deadlines.isEmpty() && !pending.containsKey(deadlines.element().sequence())) {
      deadlines.remove();
    }
    return deadlines.isEmpty() ? Long.MAX_VALUE : deadlines.element().deadline() - now;
  }

  private boolean isListening() {
    return !stopped || listener instanceof AdaptiveTimeoutListener;
  }

  /** Reads replies, reports timeouts and sends the requests that are due. */
  void advance(boolean readable) throws IOException {
    long now = System.nanoTime();
    // Reading before a timeout ensures that a pause of this process loses no request.
    if (socket != null && (readable || nanosUntilTimeout(now) <= 0)) {
      receive(socket);
    }
    while (isListening() && nanosUntilTimeout(now) <= 0) {
      expire(deadlines.remove(), now);
    }
    while (!overdue.isEmpty() && now - overdue.firstEntry().getValue().deadline() >= 0) {
      overdue.pollFirstEntry();
    }
    if (!stopped && round < series.rounds() && now - sendAt >= 0) {
      send(socket == null ? open() : socket, now);
    }
    if (round == series.rounds() && pending.isEmpty()) {
      end(null);
    }
  }

  private void expire(PendingEcho request, long now) {
    if (listener instanceof AdaptiveTimeoutListener adaptive) {
      long deadline =
          request.sentAt() + MILLISECONDS.toNanos(adaptive.timeoutMillis(request.target()));
      if (deadline - now > 0) {
        deadlines.add(request.until(deadline));
        return;
      }
      overdue.put(request.sequence(), request.until(now + MAX_WAIT_NANOS));
    }
    pending.remove(request.sequence());
    listener.onEcho(new EchoResult(request.target(), request.round(), EchoResult.LOST));
  }

  private IcmpEchoSocket open() throws IOException {
    var format = series.format();
    boolean v6 = Objects.requireNonNullElse(format.source(), series.targets().getFirst()).isV6();
    var opened = namespace.call(() -> new IcmpEchoSocket(format, v6));
    socket = opened;
    return opened;
  }

  private void receive(IcmpEchoSocket from) {
    for (int left = pending.size() + MAX_UNEXPECTED; left > 0 && isListening(); left--) {
      var reply = from.receive(MAX_UNEXPECTED);
      if (reply == null) {
        return;
      }
      var requests = pending.containsKey(reply.sequence()) ? pending : overdue;
      var request = requests.get(reply.sequence());
      if (request != null && request.target().equals(reply.from())) {
        boolean late = pending.remove(reply.sequence()) == null;
        overdue.remove(reply.sequence());
        long elapsed = System.nanoTime() - request.sentAt();
        // The queueing time is out of range if the system clock was set meanwhile.
        long queued = reply.queuedNanos();
        long nanos = queued > 0 && queued < elapsed ? elapsed - queued : elapsed;
        var echo = new EchoResult(request.target(), request.round(), nanos / 1e6);
        if (late && listener instanceof AdaptiveTimeoutListener adaptive) {
          adaptive.onLateReply(echo);
        } else {
          listener.onEcho(echo);
        }
      }
    }
  }

  private void send(IcmpEchoSocket through, long now) {
    var targets = series.targets();
    if (nextTarget == 0) {
      // The rounds that were missed during a pause are skipped.
      long period = MILLISECONDS.toNanos(series.periodMillis());
      roundAt = (now - roundAt < period / 2 ? roundAt : now) + period;
    }
    int count = Math.min(GROUP_SIZE, targets.size() - nextTarget);
    for (int i = 0; i < count; i++) {
      var target = targets.get(nextTarget++);
      sequence = (sequence + 1) & 0xffff;
      long sentAt = System.nanoTime();
      through.send(target, sequence);
      long deadline = System.nanoTime() + MILLISECONDS.toNanos(series.timeoutMillis());
      var request = new PendingEcho(sequence, target, round, sentAt, deadline);
      pending.put(sequence, request);
      deadlines.add(request);
    }
    sendAt = now + MILLISECONDS.toNanos(count);
    if (nextTarget == targets.size()) {
      nextTarget = 0;
      round++;
      sendAt = roundAt - sendAt > 0 ? roundAt : sendAt;
    }
  }

  /** Stops the session and notifies the listener, unless the session has already stopped. */
  void end(@Nullable IOException failure) {
    if (failure != null) {
      pending.clear();
      overdue.clear();
    }
    if (!stopped) {
      stopped = true;
      listener.onEnd(failure);
    }
  }

  void stop() {
    stopped = true;
  }

  /** Closes the socket if the session has stopped and awaits no reply, and returns whether so. */
  boolean releaseIfStopped() {
    boolean release = stopped && (!isListening() || (pending.isEmpty() && overdue.isEmpty()));
    if (release && socket != null) {
      socket.close();
    }
    return release;
  }
}
