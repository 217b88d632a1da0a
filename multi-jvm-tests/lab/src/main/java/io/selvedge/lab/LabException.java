// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a lab operation fails. The message gives the cause and, where possible, the next
 * step.
 */
public final class LabException extends CommandException {
  public LabException(String message) {
    this(message, null);
  }

  public LabException(ExitCode code, String message) {
    super(code, message);
  }

  public LabException(String message, @Nullable Throwable cause) {
    super(ExitCode.FAILED, message, cause);
  }
}
