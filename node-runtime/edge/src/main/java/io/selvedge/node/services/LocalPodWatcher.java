// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.services;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;

import io.selvedge.driver.RunningPodLister;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies listeners whenever the set of running pods changes. It runs only while it has listeners.
 * Thread-safe.
 *
 * <p>A pod that starts or stops allocates or frees an address lease, which a file system watch
 * detects immediately. The state of the containers is polled, more frequently while the cloud is
 * unreachable. The watch uses its own thread, so that a hung container runtime does not delay rule
 * updates.
 */
public final class LocalPodWatcher {
  private static final Logger LOG = LoggerFactory.getLogger(LocalPodWatcher.class);
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);
  private static final Duration OFFLINE_INTERVAL = Duration.ofSeconds(1);

  /**
   * The polling interval after an address lease has changed. It applies to the next {@link
   * #FAST_POLLS} polls.
   */
  private static final Duration FAST_INTERVAL = Duration.ofMillis(200);

  private static final int FAST_POLLS = 25;

  /**
   * The time for which the last pod list stays valid if the source does not respond, for example
   * while the container runtime restarts.
   */
  private static final Duration SOURCE_TIMEOUT = Duration.ofSeconds(20);

  private static final RunningPodLister.Snapshot UNREAD =
      new RunningPodLister.Snapshot("", List.of());

  private final RunningPodLister source;
  private final Path leases;
  private final Set<Consumer<RunningPodLister.@Nullable Snapshot>> listeners = new HashSet<>();
  private @Nullable Thread thread;
  private RunningPodLister.@Nullable Snapshot latest = UNREAD;
  private volatile boolean offline;

  /**
   * Creates a watch without listeners.
   *
   * @param leases the directory of pod address leases, which changes when pods start or stop
   */
  public LocalPodWatcher(RunningPodLister source, Path leases) {
    this.source = source;
    this.leases = leases;
  }

  /**
   * Adds a listener, which must not block. It receives the current pods and every change, and null
   * while the pods are unknown. Adding a listener twice has no effect.
   */
  public synchronized void add(Consumer<RunningPodLister.@Nullable Snapshot> listener) {
    if (listeners.add(listener) && !UNREAD.equals(latest)) {
      listener.accept(latest);
    }
    if (thread == null) {
      thread = Thread.ofPlatform().daemon().name("pods").start(this::run);
    }
  }

  public synchronized void remove(Consumer<RunningPodLister.@Nullable Snapshot> listener) {
    if (listeners.remove(listener) && listeners.isEmpty() && thread != null) {
      thread.interrupt();
      thread = null;
      latest = UNREAD;
    }
  }

  private synchronized void notifyListeners(RunningPodLister.@Nullable Snapshot pods) {
    if (Thread.currentThread().equals(thread)) {
      latest = pods;
      listeners.forEach(listener -> listener.accept(pods));
    }
  }

  /** Reads the source, which the thread of a stopped watch may still be using. */
  private RunningPodLister.@Nullable Snapshot read() {
    synchronized (source) {
      return source.read();
    }
  }

  void offline(boolean value) {
    offline = value;
  }

  private void run() {
    try (var events = events()) {
      RunningPodLister.Snapshot reported = UNREAD;
      long lastReadAt = System.nanoTime();
      WatchKey key = null;
      // A listener may be added because a pod has just started, so start with fast polls.
      for (int fastPolls = FAST_POLLS; true; fastPolls = Math.max(0, fastPolls - 1)) {
        key = key != null && key.isValid() ? key : register(events);
        var now = read();
        lastReadAt = now == null ? lastReadAt : System.nanoTime();
        if (!Objects.equals(now, reported)
            && (now != null || System.nanoTime() - lastReadAt > SOURCE_TIMEOUT.toNanos())) {
          reported = now;
          notifyListeners(now);
        }
        if (awaitLeaseChange(
            events,
            fastPolls > 0
                ? FAST_INTERVAL
                : offline || key == null ? OFFLINE_INTERVAL : IDLE_INTERVAL)) {
          fastPolls = FAST_POLLS;
        }
      }
    } catch (InterruptedException | IOException closed) {
      LOG.debug("closed", closed);
    }
  }

  /**
   * Returns a new file system watch service, or null if the kernel has no watches left. Without a
   * watch, the pods are polled every second.
   */
  private @Nullable WatchService events() {
    try {
      return leases.getFileSystem().newWatchService();
    } catch (IOException none) {
      return null;
    }
  }

  /**
   * Watches the lease directory. Returns null if it does not exist yet; it is created with the
   * first pod.
   */
  private @Nullable WatchKey register(@Nullable WatchService events) {
    try {
      return events == null ? null : leases.register(events, ENTRY_CREATE, ENTRY_DELETE);
    } catch (IOException notYet) {
      return null;
    }
  }

  private static boolean awaitLeaseChange(@Nullable WatchService events, Duration timeout)
      throws InterruptedException {
    if (events == null) {
      TimeUnit.NANOSECONDS.sleep(timeout.toNanos());
      return false;
    }
    var key = events.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
    return key != null && !key.pollEvents().isEmpty() && key.reset();
  }
}
