// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the authority's journal cannot be used. The message names the relevant setting and
 * the fix.
 */
public final class JournalException extends Exception {
  private final boolean inUse;

  JournalException(String message, @Nullable Throwable cause, boolean inUse) {
    super(message, cause);
    this.inUse = inUse;
  }

  JournalException(String message, @Nullable Throwable cause) {
    this(message, cause, false);
  }

  JournalException(String message) {
    this(message, null);
  }

  /**
   * Returns whether another running node is using the journal, in which case a retry succeeds after
   * that node stops.
   */
  public boolean isInUse() {
    return inUse;
  }

  /** Returns the message for users of Kubernetes, who have a Secret instead of the settings. */
  public String inTermsOfSecret() {
    return String.valueOf(getMessage())
        .replace(JournalSettings.FIELD + ": ", "")
        .replaceFirst("correct the user parameter .*", "correct the user or password in the Secret")
        .replaceFirst("store the password in a file .*", "add the key password to the Secret");
  }
}
