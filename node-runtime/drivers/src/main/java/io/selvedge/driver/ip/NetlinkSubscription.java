// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.netlink.Netlink;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One netlink socket that receives events, and a count of its datagrams. Thread-safe. */
final class NetlinkSubscription {
  private final Predicate<ByteBuffer> isCounted;
  private @Nullable Netlink socket;
  private long revision;

  /** The part of the revision that is due to datagrams that have failed the test. */
  private long ignored;

  /** Whether events were lost since the socket was last empty. */
  private boolean overflowed;

  /**
   * Creates a subscription whose {@link #filteredRevision} may ignore the datagrams that fail a
   * test.
   */
  NetlinkSubscription(Predicate<ByteBuffer> isCounted) {
    this.isCounted = isCounted;
  }

  synchronized void attach(@Nullable Netlink opened) {
    socket = opened;
    revision++;
  }

  /** Returns a number that differs from all earlier results if an event has been sent since. */
  synchronized long revision() {
    return socket == null || overflowed || socket.hasNext() ? ++revision : revision;
  }

  /** Like {@link #revision}, but only for the datagrams that pass the test. */
  synchronized long filteredRevision() {
    return revision() - ignored;
  }

  /** Reads a datagram from a readable socket. Returns null if events were lost. */
  synchronized @Nullable ByteBuffer next() {
    var datagram = Objects.requireNonNull(socket).next();
    revision++;
    ignored += datagram == null || isCounted.test(datagram) ? 0 : 1;
    overflowed |= datagram == null;
    return datagram;
  }

  synchronized boolean hasOverflowed() {
    return overflowed;
  }

  /**
   * Ends an overflow, and returns whether there was one. Call this when the socket is empty,
   * because the kernel drops events without a further error until then.
   */
  synchronized boolean endOverflow() {
    boolean ended = overflowed;
    revision += ended ? 1 : 0;
    overflowed = false;
    return ended;
  }
}
