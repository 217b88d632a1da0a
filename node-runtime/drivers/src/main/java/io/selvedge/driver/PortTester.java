// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import io.selvedge.model.IpAddress;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Tests a TCP or UDP port from the pod network. Thread-safe. */
@FunctionalInterface
public interface PortTester {
  /** The reaction to a connection attempt or an empty line in a datagram. */
  enum Result {
    ANSWERED,
    REFUSED,
    NO_REPLY
  }

  /**
   * Contacts a port, and blocks until it reacts or the timeout expires.
   *
   * @param source an address of the host to send from, or null to send from the probe pod
   */
  Result test(@Nullable IpAddress source, IpAddress to, boolean tcp, int port, int timeoutMillis)
      throws IOException;
}
