// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.nio.BufferUnderflowException;
import org.jspecify.annotations.Nullable;

/**
 * A parsed response from an upstream DNS server.
 *
 * @param question the echoed question; null if the server omitted it, as some do in error responses
 * @param truncated whether records are missing, because the server omitted them or they are
 *     malformed
 * @param sections the content; of a truncated response, only the intact answer records
 * @param referral whether a server without recursion provided neither an answer nor a denial
 * @param edns whether the response has an OPT record, which shows that the server supports EDNS
 */
public record DnsResponse(
    int id,
    boolean truncated,
    @Nullable DnsQuestion question,
    DnsResponseSections sections,
    boolean referral,
    boolean edns) {
  /** Returns whether the response answers or denies the question, even if it is truncated. */
  public boolean isAnswer() {
    return !referral && (sections.rcode() == Rcode.NOERROR || sections.rcode() == Rcode.NXDOMAIN);
  }

  /** Parses arbitrary bytes, and returns null if they are not a valid DNS response. */
  public static @Nullable DnsResponse parse(byte[] bytes) {
    try {
      return new DnsReader(bytes).response();
    } catch (BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException malformed) {
      return null;
    }
  }
}
