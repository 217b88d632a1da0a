// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.pki.Certificates;
import java.time.Duration;
import java.time.Instant;

/**
 * The validity period of node certificates.
 * @param span the validity period, from 10 seconds to 3650 days, or zero for certificates that never expire
 */
public record Lifetime(Duration span) {
    private static final Duration MIN = Duration.ofSeconds(10);
    private static final Duration MAX = Duration.ofDays(3_650);
    private static final int LOTS = 1_000;

    public Lifetime {
        if (!span.isZero() && (span.compareTo(MIN) < 0 || span.compareTo(MAX) > 0)) {
            throw new IllegalArgumentException(
                    "selvedge.node.authority.certificate-lifetime must be between" + " 10s and 3650d, or 0 for no expiry");
        }
    }

    Instant endFrom(Instant now) {
        return span.isZero() ? Certificates.NEVER : now.plus(span);
    }

    /**
     * Returns whether a certificate is due for renewal. Renewal is due at a random point between one half and two thirds of the lifetime, so that nodes that joined together do not renew together. It is due immediately if the certificate would outlast the configured lifetime.
     * @param lot an arbitrary number that selects the random point for this certificate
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
