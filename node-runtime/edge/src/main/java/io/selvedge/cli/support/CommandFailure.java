// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import com.typesafe.config.ConfigException;
import io.selvedge.model.TextFormatting;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.Objects;

/**
 * The error message and exit code for an exception that a CLI command threw. Expected errors get a
 * plain message. Unexpected exceptions are reported as bugs, with their source location.
 */
public record CommandFailure(ExitCode code, String message) {
  /** The system property that makes a failed command print its stack trace. */
  private static final String TRACE_PROPERTY = "selvedge.trace";

  public static CommandFailure of(Throwable thrown) {
    return switch (thrown) {
      case CommandException expected ->
          new CommandFailure(expected.code(), TextFormatting.message(expected));
      case UncheckedIOException wrapped -> of(Objects.requireNonNull(wrapped.getCause()));
      case NoSuchFileException missing ->
          new CommandFailure(ExitCode.NOT_FOUND, missing.getFile() + " does not exist");
      case AccessDeniedException denied ->
          new CommandFailure(
              ExitCode.REFUSED,
              "permission denied for %s: are you root?".formatted(denied.getFile()));
      case FileAlreadyExistsException existing ->
          new CommandFailure(
              ExitCode.FAILED,
              existing.getFile() + " already exists: remove it or choose another path");
      case NotDirectoryException file ->
          new CommandFailure(ExitCode.FAILED, file.getFile() + " is not a directory");
      case FileSystemException other ->
          new CommandFailure(ExitCode.FAILED, TextFormatting.message(other));
      case FileNotFoundException missing ->
          new CommandFailure(ExitCode.NOT_FOUND, firstLine(missing));
      case ConnectException unreachable ->
          new CommandFailure(ExitCode.UNREACHABLE, firstLine(unreachable));
      case SocketTimeoutException unreachable ->
          new CommandFailure(ExitCode.UNREACHABLE, firstLine(unreachable));
      case HttpTimeoutException unreachable ->
          new CommandFailure(ExitCode.UNREACHABLE, firstLine(unreachable));
      case IOException failed -> new CommandFailure(ExitCode.FAILED, firstLine(failed));
      case InterruptedException _ -> new CommandFailure(ExitCode.FAILED, "interrupted");
      case IllegalArgumentException invalid ->
          new CommandFailure(ExitCode.USAGE, firstLine(invalid));
      case ConfigException invalid -> new CommandFailure(ExitCode.USAGE, firstLine(invalid));
      default -> new CommandFailure(ExitCode.FAILED, bugMessage(thrown));
    };
  }

  /** Prints the error message for an exception and returns the exit code. */
  public static int print(Throwable thrown, PrintWriter err) {
    var failure = of(thrown);
    if (Boolean.getBoolean(TRACE_PROPERTY)) {
      thrown.printStackTrace(err);
    }
    err.println(Terminal.wrap("selvedge: " + failure.message()));
    err.flush();
    return failure.code().code();
  }

  /**
   * Returns the first line of an exception's message. Messages from libraries often continue with
   * details that do not help users.
   */
  public static String firstLine(Throwable thrown) {
    return TextFormatting.message(thrown).lines().findFirst().orElse(thrown.toString());
  }

  private static String bugMessage(Throwable thrown) {
    var frames = thrown.getStackTrace();
    return ("internal error, please report it as a bug: %s%s; set"
            + " JDK_JAVA_OPTIONS=-D%s=true for a stack trace")
        .formatted(thrown, frames.length == 0 ? "" : " at " + frames[0], TRACE_PROPERTY);
  }
}
