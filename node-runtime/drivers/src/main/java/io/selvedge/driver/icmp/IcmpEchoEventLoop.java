// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.driver.netlink.FileDescriptorPoller;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The thread that runs all echo sessions of the process. It sleeps until a request or a timeout is
 * due, a reply arrives or a task is submitted.
 */
final class IcmpEchoEventLoop {

  private static @Nullable IcmpEchoEventLoop shared;

  private final FileDescriptorPoller poller;
  private final Thread thread = Thread.ofPlatform().daemon().name("prober").unstarted(this::run);
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final List<IcmpEchoSession> sessions = new ArrayList<>();

  private IcmpEchoEventLoop(FileDescriptorPoller poller) {
    this.poller = poller;
  }

  /** Returns the loop, and starts it at the first call. */
  static synchronized IcmpEchoEventLoop shared() {
    if (shared == null) {
      try {
        shared = new IcmpEchoEventLoop(new FileDescriptorPoller());
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
      shared.thread.start();
    }
    return shared;
  }

  void execute(Runnable task) {
    tasks.add(task);
    wake();
  }

  /** Starts a session, and returns an action that stops it. */
  Runnable start(IcmpEchoSession session) {
    execute(() -> sessions.add(session));
    return () -> {
      session.stop();
      wake();
    };
  }

  private void wake() {
    if (!Thread.currentThread().equals(thread)) {
      poller.wake();
    }
  }

  private void run() {
    while (true) {
      try {
        for (var task = tasks.poll(); task != null; task = tasks.poll()) {
          task.run();
        }
        sessions.removeIf(IcmpEchoSession::releaseIfStopped);
        advance();
      } catch (RuntimeException bug) {
        FailureReporter.bug("unexpected exception in the thread that sends probes", bug);
      }
    }
  }

  private void advance() {
    var descriptors = new int[sessions.size()];
    long now = System.nanoTime();
    long nanos = TimeUnit.HOURS.toNanos(1);
    for (int i = 0; i < descriptors.length; i++) {
      descriptors[i] = sessions.get(i).descriptor();
      nanos = Math.min(nanos, sessions.get(i).nanosUntilDue(now));
    }
    var readable = poller.await((int) Math.ceilDiv(Math.max(0, nanos), 1_000_000), descriptors);
    for (int i = 0; i < readable.length; i++) {
      var session = sessions.get(i);
      try {
        session.advance(readable[i]);
      } catch (IOException failed) {
        session.end(failed);
      } catch (RuntimeException bug) {
        FailureReporter.bug("unexpected exception in a series of probes", bug);
        session.end(new IOException("internal error, see the node's log: " + bug, bug));
      }
    }
  }
}
