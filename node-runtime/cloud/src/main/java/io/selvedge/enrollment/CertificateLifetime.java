// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.pki.Certificates;
import java.time.Duration;
import java.time.Instant;

/**
 * The validity period of node certificates.
 *
 * @param duration the validity period, from 10 seconds to 3650 days, or zero for certificates that
 *     never expire
 */
public record CertificateLifetime(Duration duration) {
  private static final Duration MIN = Duration.ofSeconds(10);
  private static final Duration MAX = Duration.ofDays(3_650);
  private static final int JITTER_STEPS = 1_000;

  public CertificateLifetime {
    if (!duration.isZero() && (duration.compareTo(MIN) < 0 || duration.compareTo(MAX) > 0)) {
      throw new IllegalArgumentException(
          "selvedge.node.authority.certificate-lifetime must be between"
              + " 10s and 3650d, or 0 for no expiry");
    }
  }

  Instant expiryFrom(Instant now) {
    return duration.isZero() ? Certificates.NO_EXPIRY : now.plus(duration);
  }

  /**
   * Returns whether a certificate is due for renewal. Renewal is due at a random point between one
   * half and two thirds of the lifetime, so that nodes that joined together do not renew together.
   * It is due immediately if the certificate would outlast the configured lifetime.
   *
   * @param jitterSeed an arbitrary number that selects the random point for this certificate
   */
  boolean isRenewalDue(Instant expiry, int jitterSeed, Instant now) {
    if (duration.isZero()) {
      return !expiry.equals(Certificates.NO_EXPIRY);
    }
    var leadTime =
        duration
            .dividedBy(3)
            .plus(
                duration
                    .dividedBy(6L * JITTER_STEPS)
                    .multipliedBy(Math.floorMod(jitterSeed, JITTER_STEPS)));
    return expiry.isAfter(expiryFrom(now)) || now.isAfter(expiry.minus(leadTime));
  }
}
