// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.kubernetes.ApiServerWatchSession.SessionEvent;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.Backoff;
import io.selvedge.node.status.MonotonicClock;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An {@link IntentSource} that lists and then watches objects on a Kubernetes API server. The
 * listener is called on a dedicated thread.
 *
 * <p>A broken watch gives no notification, so a heartbeat request is sent every few seconds over
 * the same connection. If the server stops responding or a watch ends, a new session lists all
 * objects again and compares them with the cache.
 */
public final class KubernetesIntentSource implements IntentSource {
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(3);

  /**
   * The time that the API server may take to respond to a heartbeat. It is long, because a timeout
   * causes all objects to be listed again, which would add load to a server that is already slow.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  /**
   * Outages shorter than this are not reported, because dropped connections and server restarts are
   * normal.
   */
  private static final Duration REPORT_ERRORS_AFTER = Duration.ofSeconds(6);

  /** The duration of a watch request, and the interval for storing the resource version. */
  private static final Duration WATCH_TIMEOUT = Duration.ofMinutes(10);

  /** The kinds that are not watched while the Fabric disables network policies. */
  private static final Set<IntentObjectKind> POD_KINDS =
      Set.of(IntentObjectKind.NAMESPACE, IntentObjectKind.POD);

  private final KubeApiConnectionConfig access;
  private final Set<IntentObjectKind> kinds;
  private final KubernetesObjectListener objects;
  private final ResourceVersionCheckpointFile versionFile;
  private final Function<List<IntentObjectKind>, List<DeclaredManifestObject>> stored;
  private final IntentCache cache;

  /** The stored accepted versions of the kinds whose rollback could lift isolation. */
  private final Map<IntentObjectKind, Long> storedVersions = new EnumMap<>(IntentObjectKind.class);

  private @Nullable Thread thread;
  private volatile boolean closing;
  private Backoff backoff = Backoff.between(Duration.ofMillis(250), Duration.ofSeconds(5));
  private InstantSource clock = MonotonicClock.CLOCK;
  private Instant lastContact = now(); // on the monotonic clock
  private @Nullable Instant lastContactTime;
  private long latestVersion;
  private @Nullable IntentSourceReadResult lastPublished;

  /**
   * Creates the source without connecting to the API server.
   *
   * @param kinds the kinds to list and watch
   * @param stored returns the accepted objects of some kinds that are on disk, in order to detect
   *     suspicious deletions; called on the thread of the source
   * @param versionFile the last known resource version, which is used to detect a restore from
   *     backup; the file need not exist
   * @param maxRemovalFraction the fraction of Nodes, from 0 to 1, that may be deleted at once
   *     without confirmation
   */
  public KubernetesIntentSource(
      KubeApiConnectionConfig access,
      Set<IntentObjectKind> kinds,
      Function<List<IntentObjectKind>, List<DeclaredManifestObject>> stored,
      ResourceVersionCheckpointFile versionFile,
      double maxRemovalFraction,
      KubernetesObjectListener objects) {
    this.access = access;
    this.kinds = kinds;
    this.objects = objects;
    this.versionFile = versionFile;
    this.stored = stored;
    var before = stored.apply(List.copyOf(kinds));
    this.cache =
        new IntentCache(
            kinds,
            before,
            versionFile.read(),
            () -> new BulkDeletionLimit(maxRemovalFraction, Duration.ofMinutes(1)));
    // The versions describe the stored objects, so they are useless if those were lost.
    boolean hasStored =
        before.stream().anyMatch(each -> IntentObjectKind.isPolicyKey(each.key()))
            && before.stream().anyMatch(DeclaredManifestObject.OfFabric.class::isInstance);
    for (var kind : kinds) {
      if (kind.isPolicy()
          || kind == IntentObjectKind.NAMESPACE
          || kind == IntentObjectKind.FABRIC) {
        long version = hasStored ? versionFile.of(kind).read() : 0;
        storedVersions.put(kind, version);
        cache.acceptedUpTo(kind, version);
      }
    }
  }

  @Override
  public void start(Consumer<IntentSourceReadResult> listener) {
    start(listener, HEARTBEAT_INTERVAL, WATCH_TIMEOUT, clock);
  }

  /** Starts the source with other intervals and another monotonic clock. */
  void start(
      Consumer<IntentSourceReadResult> listener,
      Duration heartbeat,
      Duration watchTimeout,
      InstantSource monotonic) {
    if (thread != null) {
      throw new IllegalStateException(
          "internal error: the watcher of the Kubernetes resources has already been started");
    }
    clock = monotonic;
    thread =
        Thread.ofPlatform()
            .daemon()
            .name("kubernetes-intent")
            .start(() -> run(listener, heartbeat, watchTimeout));
  }

  /**
   * Stops the source and waits for a running listener call to finish, unless the listener itself is
   * the caller.
   */
  @Override
  public void close() {
    closing = true;
    if (thread != null && Thread.currentThread() != thread) {
      thread.interrupt();
      try {
        thread.join();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void run(
      Consumer<IntentSourceReadResult> listener, Duration heartbeat, Duration watchTimeout) {
    do {
      try (var session = new ApiServerWatchSession(access, objects)) {
        follow(session, listener, heartbeat, watchTimeout);
      } catch (InterruptedException interrupted) {
        return;
      } catch (IOException | RuntimeException | StackOverflowError | OutOfMemoryError failed) {
        if (lastContactTime == null || now().isAfter(lastContact.plus(REPORT_ERRORS_AFTER))) {
          publish(unreadable(failed), listener);
        }
      }
    } while (!closing && backOff());
  }

  /**
   * Lists and watches all kinds until the session fails, the source is closed, or network policies
   * are enabled or disabled.
   */
  private void follow(
      ApiServerWatchSession session,
      Consumer<IntentSourceReadResult> listener,
      Duration heartbeat,
      Duration watchTimeout)
      throws InterruptedException {
    var watched = EnumSet.noneOf(IntentObjectKind.class);
    for (var kind : kinds) {
      if (POD_KINDS.contains(kind) && !cache.needsPods()) {
        cache.skip(kind);
        continue;
      }
      watched.add(kind);
      var update = session.list(kind);
      cache.apply(kind, update, now());
      if (update instanceof KubernetesWatchUpdate.FullList all) {
        latestVersion = all.version();
      }
    }
    recordContact();
    publish(cache.declared(), listener);
    var versionStoredAt = storeVersion();
    storeAcceptedVersions();
    session.watch(watched, cache::version, heartbeat, watchTimeout);
    for (var kind : watched) {
      if (cache.replayVersion(kind) > 0) {
        session.replayDeletions(kind, cache.replayVersion(kind));
      }
    }
    boolean watchesPods = cache.needsPods();
    while (!closing && watchesPods == cache.needsPods()) {
      var deadline = lastContact.plus(heartbeat).plus(RESPONSE_TIMEOUT);
      var next = cache.due().isBefore(deadline) ? cache.due() : deadline;
      var left = Duration.between(now(), next);
      var event = session.events().poll(left.toNanos(), TimeUnit.NANOSECONDS);
      if (event == null && !now().isBefore(deadline)) {
        throw session.timeoutCause();
      }
      try {
        while (event != null) {
          handle(event);
          event = session.events().poll();
        }
      } finally {
        // Also publish the events that precede the end of a watch, because the next list
        // may fail. Deleting a CRD, for example, deletes its objects and ends their watch.
        cache.settle(now());
        // Enforcement must not start before the next session has listed the pods.
        if (watchesPods || !cache.needsPods()) {
          publish(cache.declared(), listener);
          storeAcceptedVersions();
        }
      }
      if (now().isAfter(versionStoredAt.plus(watchTimeout))) {
        versionStoredAt = storeVersion();
      }
    }
  }

  /** Stores the server's version unless a change needs confirmation, and returns the time. */
  private Instant storeVersion() {
    if (cache.isFullyAccepted()) {
      versionFile.write(latestVersion);
    }
    return now();
  }

  /**
   * Stores the version of each kind whose objects the listener has stored. If a version were stored
   * first, a restart in between would mistake the newest policies for a restored backup.
   */
  private void storeAcceptedVersions() {
    storedVersions.replaceAll((kind, before) -> {
      long version = cache.acceptedVersion(kind);
      if (closing
          || version == 0
          || version == before
          || !cache.matches(kind, stored.apply(List.of(kind)))) {
        return before;
      }
      versionFile.of(kind).write(version);
      return version;
    });
  }

  private void handle(SessionEvent event) {
    switch (event) {
      case SessionEvent.WatchUpdateReceived(var kind, var update) ->
          cache.apply(kind, update, now());
      case SessionEvent.WatchEnded(var cause) ->
          throw new KubernetesClientException("a watch ended", cause);
      case SessionEvent.Heartbeat(var version) -> {
        recordContact();
        backoff = backoff.reset();
        if (version < latestVersion) {
          // The server was probably restored from a backup, and no watch would report the
          // lost changes.
          throw new KubernetesClientException(
              "the API server's resourceVersion went back to "
                  + version
                  + ", as after a restore from backup");
        }
        latestVersion = version;
      }
    }
  }

  private void publish(IntentSourceReadResult declared, Consumer<IntentSourceReadResult> listener) {
    if (!closing && !declared.equals(lastPublished)) {
      listener.accept(declared);
      lastPublished = declared;
    }
  }

  private IntentSourceReadResult unreadable(Throwable failed) {
    var message = KubeApiConnectionConfig.describe(failed);
    return new IntentSourceReadResult.Unreadable(
        lastContactTime == null
            ? "failed to read from the API server of %s: %s".formatted(access, message)
            : "lost contact with the API server of %s (last response at %s): %s"
                .formatted(access, lastContactTime, message));
  }

  private Instant now() {
    return clock.instant();
  }

  private void recordContact() {
    lastContact = now();
    lastContactTime = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  }

  /**
   * Sleeps for the backoff delay with jitter, to limit the load on the API server. Returns false if
   * interrupted.
   */
  private boolean backOff() {
    long maxDelay = backoff.pause().toMillis();
    backoff = backoff.doubled();
    try {
      Thread.sleep(ThreadLocalRandom.current().nextLong(maxDelay / 2, maxDelay + 1));
      return true;
    } catch (InterruptedException interrupted) {
      return false;
    }
  }
}
