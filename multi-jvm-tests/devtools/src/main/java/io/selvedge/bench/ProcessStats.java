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
 * Reads the statistics of a process from proc(5). For a process that has exited, the CPU time and
 * the write count are zero, because the kernel has added them to the parent process.
 *
 * @param directory the directory {@code /proc/PID}
 */
public record ProcessStats(Path directory) {
  /**
   * The clock ticks per second in proc(5). Linux always reports this rate to programs, regardless
   * of its internal tick rate.
   */
  private static final int TICKS_PER_SECOND = 100;

  /**
   * The index of the utime field in {@code /proc/PID/stat}, counted from the first field after the
   * command name. Counting starts there because the command name may itself contain spaces.
   */
  private static final int UTIME_INDEX = 11;

  public long id() {
    return Long.parseLong(String.valueOf(directory.getFileName()));
  }

  /** Returns a reader for the {@code /proc} statistics of the process with the given ID. */
  public static ProcessStats of(long pid) {
    return new ProcessStats(Path.of("/proc/" + pid));
  }

  /**
   * Returns the target of a symbolic link in the process directory, or an empty string if the
   * process has exited.
   */
  String link(String name) {
    try {
      return Files.readSymbolicLink(directory.resolve(name)).toString();
    } catch (IOException exited) {
      return "";
    }
  }

  /** Returns the command name, or an empty string if the process has exited. */
  public String name() {
    try {
      return Files.readString(directory.resolve("comm")).strip();
    } catch (IOException exited) {
      return "";
    }
  }

  /** Returns the CPU time of the process, including its exited child processes. */
  Duration cpuTime() {
    try {
      var stat = Files.readString(directory.resolve("stat"));
      var fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long ticks = Stream.of(fields).skip(UTIME_INDEX).limit(4).mapToLong(Long::parseLong).sum();
      return Duration.ofMillis(ticks * 1_000 / TICKS_PER_SECOND);
    } catch (IOException exited) {
      return Duration.ZERO;
    }
  }

  /**
   * Returns the number of write system calls made by the process, including its exited child
   * processes.
   */
  long writes() {
    try {
      return number("io", "syscw");
    } catch (IOException exited) {
      return 0;
    }
  }

  /** Returns a numeric field from the process's status file. */
  public long number(String field) {
    try {
      return number("status", field);
    } catch (IOException exited) {
      throw new LabException("process " + directory + " exited during the measurement", exited);
    }
  }

  private long number(String file, String field) throws IOException {
    return Files.readAllLines(directory.resolve(file)).stream()
        .filter(line -> line.startsWith(field + ":"))
        .map(line -> line.replaceAll("\\D", ""))
        .mapToLong(Long::parseLong)
        .findFirst()
        .orElseThrow(() ->
            new LabException(directory + "/" + file + " does not contain the field " + field));
  }

  /** Returns the resident memory in bytes, which is zero if the process has exited. */
  long residentBytes() {
    try {
      return bytes("VmRSS");
    } catch (LabException exited) {
      return 0;
    }
  }

  /** Returns the proportional memory (PSS) in bytes, which is zero if the process has exited. */
  long proportionalBytes() {
    try {
      return number("smaps_rollup", "Pss") * 1_024;
    } catch (IOException exited) {
      return 0;
    }
  }

  /** Returns a memory field from the process's status file, converted to bytes. */
  long bytes(String field) {
    return number(field) * 1_024;
  }
}
