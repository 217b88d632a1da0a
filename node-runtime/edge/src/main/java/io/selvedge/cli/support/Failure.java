// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import com.typesafe.config.ConfigException;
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
 * The error message and exit code for an exception that a CLI command threw. Expected errors get a plain message. Unexpected exceptions are reported as bugs, with their source location.
 */
public record Failure(ExitCode code, String says) {
    /**
     * The system property that makes a failed command print its stack trace.
     */
    private static final String TRACE = "selvedge.trace";

    public static Failure of(Throwable thrown) {
        return switch (thrown) {
            case CommandException told -> new Failure(told.code(), text(told));
            case UncheckedIOException wrapped -> of(Objects.requireNonNull(wrapped.getCause()));
            case NoSuchFileException missing ->
                    new Failure(ExitCode.NOT_FOUND, missing.getFile() + " does not exist");
            case AccessDeniedException denied ->
                    new Failure(
                            ExitCode.REFUSED,
                            "permission denied for %s: are you root?".formatted(denied.getFile()));
            case FileAlreadyExistsException there ->
                    new Failure(
                            ExitCode.FAILED,
                            there.getFile() + " already exists: remove it or choose another path");
            case NotDirectoryException file ->
                    new Failure(ExitCode.FAILED, file.getFile() + " is not a directory");
            case FileSystemException other -> new Failure(ExitCode.FAILED, text(other));
            case FileNotFoundException missing -> new Failure(ExitCode.NOT_FOUND, line(missing));
            case ConnectException silent -> new Failure(ExitCode.UNREACHABLE, line(silent));
            case SocketTimeoutException silent -> new Failure(ExitCode.UNREACHABLE, line(silent));
            case HttpTimeoutException silent -> new Failure(ExitCode.UNREACHABLE, line(silent));
            case IOException failed -> new Failure(ExitCode.FAILED, line(failed));
            case InterruptedException _ -> new Failure(ExitCode.FAILED, "interrupted");
            case IllegalArgumentException wrong -> new Failure(ExitCode.USAGE, line(wrong));
            case ConfigException wrong -> new Failure(ExitCode.USAGE, line(wrong));
            default -> new Failure(ExitCode.FAILED, bug(thrown));
        };
    }

    /**
     * Prints the error message for an exception and returns the exit code.
     */
    public static int print(Throwable thrown, PrintWriter err) {
        var failure = of(thrown);
        if (Boolean.getBoolean(TRACE)) {
            thrown.printStackTrace(err);
        }
        err.println("selvedge: " + failure.says());
        err.flush();
        return failure.code().code();
    }

    private static String text(Throwable thrown) {
        return Objects.requireNonNullElse(thrown.getMessage(), thrown.toString());
    }

    /**
     * Returns the first line of an exception's message. Messages from libraries often continue with details that do not help users.
     */
    public static String line(Throwable thrown) {
        return text(thrown).lines().findFirst().orElse(thrown.toString());
    }

    private static String bug(Throwable thrown) {
        var frames = thrown.getStackTrace();
        return ("internal error, please report it as a bug: %s%s; set" + " JDK_JAVA_OPTIONS=-D%s=true for a stack trace")
                .formatted(thrown, frames.length == 0 ? "" : " at " + frames[0], TRACE);
    }
}
