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
}
