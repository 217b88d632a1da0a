// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.model.IpAddress;

/** The sender of a DNS query and the channel for the response. */
public interface DnsReplyChannel {
  /**
   * The source address of a DNS query.
   *
   * @param local whether the client is a pod on this node or the host itself; otherwise it is an
   *     external client, whose address may be spoofed
   */
  record Client(IpAddress address, boolean local) {}

  Client client();

  /** Returns whether the query arrived over TCP. */
  boolean isTcp();

  /**
   * Sends the first {@code size} bytes as the response. The bytes are copied before the method
   * returns, so the caller may reuse the array.
   */
  void send(byte[] response, int size);
}
