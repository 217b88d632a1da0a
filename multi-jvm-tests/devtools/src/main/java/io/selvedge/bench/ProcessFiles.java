// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Reads the statistics of a process from proc(5). A process that has exited reports zero CPU time and writes, because they are attributed to its parent.
 * @param folder the directory {@code /proc/PID}
 */
record ProcessFiles(Path folder) {
    /**
     * The clock ticks per second in proc(5). Linux always reports this rate to programs, regardless of its internal tick rate.
     */
    private static final int TICKS = 100;

    /**
     * The index of the utime field in the stat file, counted after the command name. The name can contain any character and ends at the last closing parenthesis.
     */
    private static final int USER_TIME = 11;

    long id() {
        return Long.parseLong(String.valueOf(folder.getFileName()));
    }

    /** Returns the {@code /proc} files of the process with this ID. */
    static ProcessFiles of(long pid) {
        return new ProcessFiles(Path.of("/proc/" + pid));
    }

    /**
     * Returns the target of a symbolic link in the process directory, or an empty string if the process has exited.
     */
    String link(String name) {
        try {
            return Files.readSymbolicLink(folder.resolve(name)).toString();
        } catch (IOException ended) {
            return "";
        }
    }

    /**
     * Returns the CPU time of the process, including its exited child processes.
     */
    Duration time() {
        try {
            var stat = Files.readString(folder.resolve("stat"));
            var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
            long ticks =
                    Stream.of(fields).skip(USER_TIME).limit(4).mapToLong(Long::parseLong).sum();
            return Duration.ofMillis(ticks * 1_000 / TICKS);
        } catch (IOException ended) {
            return Duration.ZERO;
        }
    }

    /**
     * Returns the number of write system calls made by the process, including its exited child processes.
     */
    long writes() {
        try {
            return number("io", "syscw");
        } catch (IOException ended) {
            return 0;
        }
    }

    /**
     * Returns a numeric field from the process's status file.
     */
    long number(String field) {
        try {
            return number("status", field);
        } catch (IOException ended) {
            throw new LabException("process " + folder + " exited during the measurement", ended);
        }
    }

    private long number(String file, String field) throws IOException {
        return Files.readAllLines(folder.resolve(file)).stream()
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> line.replaceAll("\\D", ""))
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElseThrow(() -> new LabException(folder + "/" + file + " does not contain the field " + field));
    }

    /**
     * Returns a memory field from the process's status file, converted to bytes.
     */
    long bytes(String field) {
        return number(field) * 1_024;
    }
}
