// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the nodes that did not answer their last query, so that further queries can fail fast.
 * When a node's process stops, its tunnels stay up and its host rejects TCP connections
 * immediately. Akka Artery does not report that error, so this class opens its own TCP connection
 * to detect it. Thread-safe.
 */
final class UnresponsiveNodeTracker {
  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Set<InetSocketAddress> unresponsive = ConcurrentHashMap.newKeySet();
  private final Map<InetSocketAddress, Long> repliedAt = new ConcurrentHashMap<>();

  /**
   * Returns whether a node that has not failed has no connections, which Artery closes when idle.
   */
  boolean needsConnection(InetSocketAddress node) {
    var last = repliedAt.get(node);
    return !unresponsive.contains(node) && (last == null || System.nanoTime() - last > IDLE_NANOS);
  }

  /**
   * Returns a future for the reply. If the node did not answer its last query, the future fails as
   * soon as the node's host rejects a TCP connection.
   */
  <T> CompletableFuture<T> await(InetSocketAddress node, CompletableFuture<T> query) {
    var answer =
        query.whenComplete((_, failure) -> {
          if (failure == null) {
            unresponsive.remove(node);
            repliedAt.put(node, System.nanoTime());
          } else {
            unresponsive.add(node);
          }
        });
    if (unresponsive.contains(node)) {
      Thread.ofVirtual().name("connect-check").start(() -> checkConnection(node, answer));
    }
    return answer;
  }

  private static void checkConnection(InetSocketAddress node, CompletableFuture<?> answer) {
    try (var socket = new Socket()) {
      socket.connect(node, CONNECT_TIMEOUT_MILLIS);
    } catch (ConnectException refused) {
      answer.completeExceptionally(refused);
    } catch (IOException slow) {
      // Ignore the error: the query fails by its own timeout if the node does not answer.
    }
  }
}
