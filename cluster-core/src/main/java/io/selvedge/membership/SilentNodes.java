// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Those that left the last question unanswered. Tunnels outlive a JVM, so its host can say at once
 * that nobody listens, which Artery keeps to itself. Thread-safe.
 */
final class SilentNodes {
    private static final int PATIENCE_MILLIS = 1_000;

    private final Set<InetSocketAddress> silent = ConcurrentHashMap.newKeySet();

    /** The answer, or a failure as soon as one of them refuses a connection. */
    <T> CompletableFuture<T> await(InetSocketAddress node, CompletableFuture<T> asked) {
        var answer =
                asked.whenComplete((_, failure) -> {
                    if (failure == null) {
                        silent.remove(node);
                    } else {
                        silent.add(node);
                    }
                });
        if (silent.contains(node)) {
            Thread.ofVirtual().name("knock").start(() -> knock(node, answer));
        }
        return answer;
    }

    private static void knock(InetSocketAddress node, CompletableFuture<?> answer) {
        try (var socket = new Socket()) {
            socket.connect(node, PATIENCE_MILLIS);
        } catch (ConnectException refused) {
            answer.completeExceptionally(refused);
        } catch (IOException slow) {
            // The question has a patience of its own.
        }
    }
}
