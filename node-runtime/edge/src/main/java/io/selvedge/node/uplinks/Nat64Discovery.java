// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.Nat64Prefix;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Discovers the network's NAT64 prefix through the host's DNS resolver (RFC 7050). Lookups run in
 * the background and never block the caller. Not thread-safe.
 */
final class Nat64Discovery {
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(15);

  private volatile @Nullable Nat64Prefix found;
  private long due = System.nanoTime();

  /**
   * Returns the most recently discovered NAT64 prefix, or null if there is none. Starts a new
   * lookup if the refresh interval has passed.
   */
  @Nullable Nat64Prefix current() {
    if (System.nanoTime() - due >= 0) {
      due = System.nanoTime() + REFRESH_INTERVAL.toNanos();
      Thread.ofPlatform().daemon().name("nat64").start(this::lookUp);
    }
    return found;
  }

  private void lookUp() {
    try {
      var answers =
          Stream.of(InetAddress.getAllByName("ipv4only.arpa")).map(IpAddress::of).toList();
      found = Nat64Prefix.of(answers).orElse(null);
    } catch (UnknownHostException unresolved) {
      // The previous result remains in use.
    }
  }
}
