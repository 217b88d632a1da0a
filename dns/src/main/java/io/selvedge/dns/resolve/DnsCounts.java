// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.Rcode;
import java.util.Locale;

/**
 * Counts the DNS responses and dropped queries since the server started. Only one thread updates the counters. Any thread may read them, but may see slightly old values.
 */
public final class DnsCounts {
    private static final int RCODES = Rcode.values().length;

    private final long[] responses = new long[Origin.values().length * RCODES];
    private final long[] shed = new long[Shed.values().length];

    /**
     * The reasons why a query or connection was dropped or not fully answered.
     */
    public enum Shed {
        /**
         * The message is not a DNS query.
         */
        MALFORMED,
        /**
         * An external client sent the query to the address that is reserved for local pods.
         */
        STRANGER,
        RATE,
        /**
         * Too many queries are already waiting for upstream servers.
         */
        WAITING,
        CONNECTIONS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    void add(Origin origin, Rcode rcode) {
        responses[place(origin, rcode)]++;
    }

    @SuppressWarnings("EnumOrdinal") // used as an array index
    public void add(Shed why) {
        shed[why.ordinal()]++;
    }

    public long of(Origin origin, Rcode rcode) {
        return responses[place(origin, rcode)];
    }

    @SuppressWarnings("EnumOrdinal") // used as an array index
    public long of(Shed why) {
        return shed[why.ordinal()];
    }

    @SuppressWarnings("EnumOrdinal") // used as an array index
    private static int place(Origin origin, Rcode rcode) {
        return origin.ordinal() * RCODES + rcode.ordinal();
    }
}
