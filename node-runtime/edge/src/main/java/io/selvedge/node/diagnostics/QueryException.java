// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

/** Thrown when a query fails. Has an HTTP status code and a message for the user. */
public final class QueryException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private final int status;

  public QueryException(int status, String message) {
    super(message, null, false, false);
    this.status = status;
  }

  public int status() {
    return status;
  }
}
