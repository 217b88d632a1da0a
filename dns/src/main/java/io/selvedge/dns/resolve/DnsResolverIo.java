// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import java.net.InetSocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Provides a {@link DnsResponder} with a clock, randomness, timers and upstream sockets. All calls
 * and callbacks run on the responder's thread, and a callback never runs before the call that
 * registered it has returned.
 */
public interface DnsResolverIo {
  /**
   * A handle for cancelling a timer or an upstream query. No callback runs after cancellation, and
   * cancelling more than once is allowed.
   */
  interface Cancellable {
    void cancel();
  }

  /** Returns the time in milliseconds on a monotonic clock. */
  long millis();

  /** Returns a cryptographically secure random number. */
  long random();

  /** Schedules a task to run once after the given delay in milliseconds. */
  Cancellable schedule(long millis, Runnable task);

  /**
   * Sends a query to an upstream server from a new source port. {@code onResponse} receives every
   * message that comes back, or null if the socket fails or closes.
   */
  Cancellable sendQuery(
      InetSocketAddress upstream,
      boolean tcp,
      byte[] query,
      Consumer<byte @Nullable []> onResponse);
}
