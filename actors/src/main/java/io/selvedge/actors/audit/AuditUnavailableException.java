// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

/** Thrown when the audit database is unreachable or returns invalid data. */
public final class AuditUnavailableException extends RuntimeException {
  public AuditUnavailableException(String message) {
    super(message);
  }

  AuditUnavailableException(Exception cause) {
    super("failed to query the audit database: " + cause.getMessage(), cause);
  }
}
