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
 * One of the machine's own programs that runs beside this process and tells what it sees, line by
 * line. It dies with the thread that started it, so with this process at the latest, also when that
 * is killed: start it in a platform thread of its own. Any thread may end it.
 */
public final class ChildProcess implements AutoCloseable {
    /** More than any line has that is understood; the rest of a longer one is dropped. */
    static final int LINE_MAX = 16 * 1024;

    private final Process process;
    private final BufferedReader lines;

    private ChildProcess(Process process) {
        this.process = process;
        this.lines =
                new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /** Starts a program; what it complains about are lines, too. */
    public static ChildProcess start(Commands commands, List<String> command) throws IOException {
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

    /** The next line; null when the program has ended. */
    public @Nullable String readLine() throws IOException {
        int next = lines.read();
        if (next < 0) {
            return null;
        }
        var line = new StringBuilder();
        for (; next >= 0 && next != '\n'; next = lines.read()) {
            if (line.length() < LINE_MAX) {
                line.append((char) next);
            }
        }
        return line.toString();
    }

    /**
     * Ends it if a signal has stopped it: it would be silent for ever, as it is when all is well.
     */
    public void endIfStopped() {
        try {
            if (Files.readString(Path.of("/proc/" + process.pid() + "/stat")).contains(") T ")) {
                close();
            }
        } catch (IOException ended) {
            // Who reads it hears of that.
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
