// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.nio.BufferUnderflowException;
import org.jspecify.annotations.Nullable;

/**
 * What another server has sent.
 *
 * @param question null where it has not repeated it, as some do with an error
 * @param sections empty where it is truncated; {@code REFUSED} of one who neither knows nor asks
 *     others
 */
public record DnsResponse(
        int id, boolean truncated, @Nullable Question question, Sections sections) {
    /** Null for what is none; any bytes may be given. */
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
