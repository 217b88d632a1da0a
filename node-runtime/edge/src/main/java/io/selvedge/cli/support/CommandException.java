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

  public static CommandException usage(String message) {
    return new CommandException(ExitCode.USAGE, message);
  }

  public static CommandException failed(String message) {
    return new CommandException(ExitCode.FAILED, message);
  }

  public static CommandException notFound(String message) {
    return new CommandException(ExitCode.NOT_FOUND, message);
  }

  public static CommandException refused(String message) {
    return new CommandException(ExitCode.REFUSED, message);
  }

  public ExitCode code() {
    return code;
  }
}
