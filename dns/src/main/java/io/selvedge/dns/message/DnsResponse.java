// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.nio.BufferUnderflowException;
import org.jspecify.annotations.Nullable;

/**
 * A parsed response from an upstream DNS server.
 *
 * @param question the echoed question; null if the server omitted it, as some do in error responses
 * @param sections the content, which is empty if the response is truncated; a referral from a
 *     non-recursive server is mapped to {@code REFUSED}
 */
public record DnsResponse(
        int id, boolean truncated, @Nullable DnsQuestion question, DnsSections sections) {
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
