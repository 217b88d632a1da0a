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
 * What a command that threw says, and how it ends. A person's mistake is told in words; what only a
 * fault of ours can be names its place.
 */
public record Failure(ExitCode code, String says) {
    /** With this property a command that fails also prints where. */
    private static final String TRACE = "selvedge.trace";

    public static Failure of(Throwable thrown) {
        return switch (thrown) {
            case CommandException told -> new Failure(told.code(), text(told));
            case UncheckedIOException wrapped -> of(Objects.requireNonNull(wrapped.getCause()));
            case NoSuchFileException missing ->
                    new Failure(ExitCode.NOT_FOUND, "there is no " + missing.getFile());
            case AccessDeniedException denied ->
                    new Failure(
                            ExitCode.REFUSED,
                            "no permission for %s: are you root?".formatted(denied.getFile()));
            case FileAlreadyExistsException there ->
                    new Failure(
                            ExitCode.FAILED,
                            there.getFile() + " is there already: name another, or remove it");
            case NotDirectoryException file ->
                    new Failure(ExitCode.FAILED, file.getFile() + " is no folder");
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

    /** Prints it as one who asked reads it, and gives the code. */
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

    /** Of what others wrote, the first line is for people. */
    public static String line(Throwable thrown) {
        return text(thrown).lines().findFirst().orElse(thrown.toString());
    }

    private static String bug(Throwable thrown) {
        var frames = thrown.getStackTrace();
        return "a fault of Selvedge, please report it: %s%s; JDK_JAVA_OPTIONS=-D%s=true tells more"
                .formatted(thrown, frames.length == 0 ? "" : " at " + frames[0], TRACE);
    }
}
