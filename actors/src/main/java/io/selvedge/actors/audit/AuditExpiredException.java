// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import java.time.Instant;

/** Thrown when the status at a past time is unknown, because events of that time have expired. */
public final class AuditExpiredException extends RuntimeException {
  AuditExpiredException(Instant moment, Instant expiredUntil) {
    super(
        ("the state at %s is no longer known, because reports up to %s have expired"
                + " (see %s): query a later time, or restore an older backup")
            .formatted(moment, expiredUntil, AuditRetention.FIELD));
  }
}
