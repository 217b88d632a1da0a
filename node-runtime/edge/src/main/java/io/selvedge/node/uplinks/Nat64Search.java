// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.Nat64;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks the host's resolver for its network's NAT64 (RFC 7050), and waits for no answer. Asked by
 * one thread.
 */
final class Nat64Search {
    private static final Duration AGAIN = Duration.ofSeconds(15);

    private volatile @Nullable Nat64 found;
    private long due = System.nanoTime();

    /** What was found last; null for none. */
    @Nullable Nat64 now() {
        if (System.nanoTime() - due >= 0) {
            due = System.nanoTime() + AGAIN.toNanos();
            Thread.ofPlatform().daemon().name("nat64").start(this::ask);
        }
        return found;
    }

    private void ask() {
        try {
            var answers =
                    Stream.of(InetAddress.getAllByName("ipv4only.arpa"))
                            .map(each -> IpAddress.of(each.getAddress()))
                            .toList();
            found = Nat64.of(answers).orElse(null);
        } catch (UnknownHostException silent) {
            // What was found stays.
        }
    }
}
