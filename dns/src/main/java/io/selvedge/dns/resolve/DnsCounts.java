// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.Rcode;
import java.util.Locale;

/**
 * What a responder has done since it began. One thread counts; any may read, and sees it a little
 * late.
 */
public final class DnsCounts {
    private static final int RCODES = Rcode.values().length;

    private final long[] responses = new long[Origin.values().length * RCODES];
    private final long[] shed = new long[Shed.values().length];

    /** Why something got no answer, or no proper one. */
    public enum Shed {
        /** It is no query. */
        MALFORMED,
        /** It came to the pods' address from elsewhere. */
        STRANGER,
        RATE,
        /** Too many wait for upstreams. */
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

    @SuppressWarnings("EnumOrdinal") // a place in a table
    public void add(Shed why) {
        shed[why.ordinal()]++;
    }

    public long of(Origin origin, Rcode rcode) {
        return responses[place(origin, rcode)];
    }

    @SuppressWarnings("EnumOrdinal") // a place in a table
    public long of(Shed why) {
        return shed[why.ordinal()];
    }

    @SuppressWarnings("EnumOrdinal") // a place in a table
    private static int place(Origin origin, Rcode rcode) {
        return origin.ordinal() * RCODES + rcode.ordinal();
    }
}
