// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a CLI command fails. The message gives the cause and the next step, and {@link #code}
 * is the process exit code.
 */
public class CommandException extends RuntimeException {
  private final ExitCode code;

  public CommandException(ExitCode code, String message) {
    this(code, message, null);
  }

  public CommandException(ExitCode code, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  /** Creates an exception with the message of its cause. */
  public CommandException(ExitCode code, Exception cause) {
    this(code, String.valueOf(cause.getMessage()), cause);
  }

  public ExitCode code() {
    return code;
  }
}
