// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import java.io.IOException;

/**
 * Signals that the IKE daemon rejected a VICI command or does not support it. The message includes
 * the daemon's error text, if there is any.
 */
public final class ViciCommandException extends IOException {
  public ViciCommandException(String command, String reason) {
    super(command + ": " + reason);
  }
}
