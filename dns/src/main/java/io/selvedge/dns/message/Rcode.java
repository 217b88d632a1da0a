// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.util.stream.Stream;

/** How a response ends (RFC 6895, 2.3). */
public enum Rcode {
    NOERROR(0),
    FORMERR(1),
    SERVFAIL(2),
    NXDOMAIN(3),
    NOTIMP(4),
    REFUSED(5),
    BADVERS(16);

    private final int number;

    Rcode(int number) {
        this.number = number;
    }

    int number() {
        return number;
    }

    /** Any other is a failure of who sent it. */
    static Rcode of(int number) {
        return Stream.of(values())
                .filter(each -> each.number == number)
                .findFirst()
                .orElse(SERVFAIL);
    }
}
