// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import java.io.IOException;

/**
 * Thrown when a request to join a fabric is rejected. The message gives the cause and the next
 * step.
 */
public final class JoinRejectedException extends IOException {
  private static final long serialVersionUID = 1;

  public JoinRejectedException(String message) {
    super(message);
  }
}
