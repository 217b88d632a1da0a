// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import java.util.Locale;

/** Where a response has come from. */
public enum Origin {
    ZONE,
    CACHE,
    STALE,
    UPSTREAM,
    /** The server's own word on a query that it cannot, or will not, answer. */
    SERVER;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
