// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A watch that consists of consecutive requests, each of which continues from the last resource
 * version of the previous one. It continues only if the server ended a request at its timeout. A
 * request that ends earlier may indicate a restart of the server, and one that does not end in time
 * indicates a broken connection. Thread-safe.
 */
final class ResumingWatch implements Watch {
  private final RequestSender opener;
  private final Duration timeout;
  private final Duration gracePeriod;
  private final BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent;
  private final Thread thread;
  private volatile long version;
  private volatile Request request;

  /** Sends one watch request, and throws if the server rejects it. */
  interface RequestSender {
    Watch open(
        long version,
        BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent,
        Consumer<WatcherException> onEnd);
  }

  /**
   * A running request.
   *
   * @param started the value of {@link System#nanoTime} before the request was sent
   * @param end receives the cause when the request ends
   */
  private record Request(long started, CompletableFuture<WatcherException> end, Watch watch) {}

  /**
   * Sends the first request.
   *
   * @param timeout the time after which the server ends each request of the opener
   * @param gracePeriod the longest time by which a request may outlast its timeout
   */
  ResumingWatch(
      RequestSender opener,
      long version,
      Duration timeout,
      Duration gracePeriod,
      BiConsumer<Watcher.Action, GenericKubernetesResource> onEvent,
      Consumer<WatcherException> onEnd) {
    this.opener = opener;
    this.version = version;
    this.timeout = timeout;
    this.gracePeriod = gracePeriod;
    this.onEvent = onEvent;
    this.request = open();
    this.thread = Thread.ofVirtual().name("kubernetes-watch").start(() -> run(onEnd));
  }

  private Request open() {
    long started = System.nanoTime();
    var end = new CompletableFuture<WatcherException>();
    var watch =
        opener.open(
            version,
            (action, object) -> {
              // The version must not advance beyond an event that failed.
              if (!end.isDone() && action != Watcher.Action.ERROR) {
                onEvent.accept(action, object);
                version = Long.parseLong(object.getMetadata().getResourceVersion());
              }
            },
            end::complete);
    return new Request(started, end, watch);
  }

  private void run(Consumer<WatcherException> onEnd) {
    try {
      while (true) {
        var cause = awaitEnd();
        // The server's clock may be slightly faster.
        if (System.nanoTime() - request.started() < timeout.toNanos() / 100 * 99) {
          onEnd.accept(cause);
          return;
        }
        request = open();
      }
    } catch (TimeoutException | ExecutionException | RuntimeException failed) {
      onEnd.accept(new WatcherException("failed to renew a watch", failed));
    } catch (InterruptedException _) {
      // The watch was closed.
    }
  }

  private WatcherException awaitEnd()
      throws InterruptedException, ExecutionException, TimeoutException {
    try (var _ = request.watch()) {
      return request.end().get(timeout.plus(gracePeriod).toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void close() {
    thread.interrupt();
    request.watch().close();
  }
}
