// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.pki.Certificates;
import java.time.Duration;
import java.time.Instant;

/**
 * How long the certificates of nodes last.
 *
 * @param span zero for no end
 */
public record Lifetime(Duration span) {
    private static final Duration MIN = Duration.ofSeconds(10);
    private static final Duration MAX = Duration.ofDays(3_650);
    private static final int LOTS = 1_000;

    public Lifetime {
        if (!span.isZero() && (span.compareTo(MIN) < 0 || span.compareTo(MAX) > 0)) {
            throw new IllegalArgumentException(
                    "selvedge.node.authority.certificate-lifetime must be from 10s to 3650d, or 0 for no end");
        }
    }

    Instant endFrom(Instant now) {
        return span.isZero() ? Certificates.NEVER : now.plus(span);
    }

    /**
     * Whether one is to be renewed: between half and two thirds of its time, so that those who
     * joined together do not stay together; at once when it would last longer than it may.
     *
     * @param lot any number that is drawn for it
     */
    boolean isDue(Instant end, int lot, Instant now) {
        if (span.isZero()) {
            return !end.equals(Certificates.NEVER);
        }
        var ahead =
                span.dividedBy(3)
                        .plus(span.dividedBy(6L * LOTS).multipliedBy(Math.floorMod(lot, LOTS)));
        return end.isAfter(endFrom(now)) || now.isAfter(end.minus(ahead));
    }
}
