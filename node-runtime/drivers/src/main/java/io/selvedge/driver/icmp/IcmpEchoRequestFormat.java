// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.model.IpAddress;
import org.jspecify.annotations.Nullable;

/**
 * The header fields and the size of ICMP echo requests (RFC 792, RFC 4443).
 *
 * @param source the local address, or null to let the kernel choose it
 * @param tos the IPv4 type of service or the IPv6 traffic class
 * @param payloadBytes the number of bytes after the ICMP header, from 0 to {@link
 *     #MAX_PAYLOAD_BYTES}
 * @param dontFragment whether a request is sent unfragmented, regardless of its route's MTU
 */
public record IcmpEchoRequestFormat(
    @Nullable IpAddress source, int tos, int payloadBytes, boolean dontFragment) {
  public static final int MAX_PAYLOAD_BYTES = 1_500;

  /** The payload size of ping(8). */
  public static final int USUAL_PAYLOAD_BYTES = 56;

  public IcmpEchoRequestFormat {
    if (payloadBytes < 0 || payloadBytes > MAX_PAYLOAD_BYTES) {
      throw new IllegalArgumentException("invalid echo payload size " + payloadBytes);
    }
  }

  /** Returns the format of requests that have the default TOS and may be fragmented. */
  public static IcmpEchoRequestFormat of(@Nullable IpAddress source, int payloadBytes) {
    return new IcmpEchoRequestFormat(source, 0, payloadBytes, false);
  }
}
