// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a journal backup cannot be used. The message identifies the invalid part and the fix.
 */
public final class BackupException extends IOException {
  public BackupException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  public BackupException(String message) {
    this(message, null);
  }
}
