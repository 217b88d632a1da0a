// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A long-running host program, such as {@code ip monitor}, whose output is read line by line.
 *
 * <p>The kernel kills the program when the thread that started it exits, so the program cannot
 * outlive the JVM, even if the JVM is killed. Start it from a dedicated platform thread. Any thread
 * may close it.
 */
public final class ChildProcess implements AutoCloseable {
    /**
     * The maximum length of an output line, in characters. Longer lines are truncated; no line that
     * callers parse is that long.
     */
    static final int MAX_LINE_LENGTH = 16 * 1024;

    private final Process process;
    private final BufferedReader lines;

    private ChildProcess(Process process) {
        this.process = process;
        this.lines =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /** Starts a program, with its standard error merged into its standard output. */
    public static ChildProcess start(CommandRunner commands, List<String> command)
            throws IOException {
        var line = new ArrayList<>(commands.prefix());
        line.addAll(List.of("setpriv", "--pdeathsig", "KILL"));
        line.addAll(command);
        var builder = new ProcessBuilder(line);
        builder.environment().put("LC_ALL", "C");
        return new ChildProcess(
                builder.redirectErrorStream(true)
                        .redirectInput(ProcessBuilder.Redirect.PIPE)
                        .start());
    }

    /**
     * Blocks until the next output line is available and returns it, or returns null if the program
     * has exited.
     */
    public @Nullable String readLine() throws IOException {
        int next = lines.read();
        if (next < 0) {
            return null;
        }
        var line = new StringBuilder();
        for (; next >= 0 && next != '\n'; next = lines.read()) {
            if (line.length() < MAX_LINE_LENGTH) {
                line.append((char) next);
            }
        }
        return line.toString();
    }

    /**
     * Kills the program if a signal such as SIGSTOP has suspended it, so that the reader sees the
     * end of the output and can restart the program. Otherwise the reader could not distinguish a
     * suspended program from a program that has nothing to print.
     */
    public void killIfSuspended() {
        try {
            if (Files.readString(Path.of("/proc/" + process.pid() + "/stat")).contains(") T ")) {
                close();
            }
        } catch (IOException exited) {
            // The process has exited, which the reader sees as end of stream.
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
