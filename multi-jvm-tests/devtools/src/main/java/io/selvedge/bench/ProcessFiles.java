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
 * What proc(5) says of a process. One that has ended has spent nothing: its parent has it.
 *
 * @param folder {@code /proc/PID}
 */
record ProcessFiles(Path folder) {
    /** Of a second; Linux tells programs no other, whatever its own tick is. */
    private static final int TICKS = 100;

    /** The place of utime in stat after the name, which may hold anything but its last bracket. */
    private static final int USER_TIME = 11;

    long id() {
        return Long.parseLong(String.valueOf(folder.getFileName()));
    }

    /** Returns the {@code /proc} files of the process with this ID. */
    static ProcessFiles of(long pid) {
        return new ProcessFiles(Path.of("/proc/" + pid));
    }

    /** Where a link leads; nowhere when the process has ended. */
    String link(String name) {
        try {
            return Files.readSymbolicLink(folder.resolve(name)).toString();
        } catch (IOException ended) {
            return "";
        }
    }

    /** Processor time, with that of children that have ended. */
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

    /** System calls that wrote, with those of children that have ended. */
    long writes() {
        try {
            return number("io", "syscw");
        } catch (IOException ended) {
            return 0;
        }
    }

    /** A number of its status. */
    long number(String field) {
        try {
            return number("status", field);
        } catch (IOException ended) {
            throw new LabException(folder + " has ended while it was measured", ended);
        }
    }

    private long number(String file, String field) throws IOException {
        return Files.readAllLines(folder.resolve(file)).stream()
                .filter(line -> line.startsWith(field + ":"))
                .map(line -> line.replaceAll("\\D", ""))
                .mapToLong(Long::parseLong)
                .findFirst()
                .orElseThrow(() -> new LabException(folder + "/" + file + " has no " + field));
    }

    /** An amount of memory of its status. */
    long bytes(String field) {
        return number(field) * 1_024;
    }
}
