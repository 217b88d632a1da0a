// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The processes in one network namespace. In a lab, these are all the processes of one node.
 *
 * @param network the namespace's name in proc(5), such as {@code net:[4026531840]}
 */
record NetnsProcesses(String network) {
  private static final Path PROC = Path.of("/proc");

  static NetnsProcesses of(Netns netns) {
    return new NetnsProcesses(netns.runOrThrow("readlink", "/proc/self/ns/net").strip());
  }

  List<ProcessStats> all() {
    return everyProcess().stream()
        .filter(process -> network.equals(process.link("ns/net")))
        .toList();
  }

  /** Returns the result of {@link #cpuTime} for every network namespace of the host. */
  static Map<NetnsProcesses, Duration> cpuTimes() {
    return everyProcess().stream()
        .collect(
            Collectors.toMap(
                process -> new NetnsProcesses(process.link("ns/net")),
                ProcessStats::cpuTime,
                Duration::plus));
  }

  static List<ProcessStats> everyProcess() {
    try (var directories = Files.newDirectoryStream(PROC, "[0-9]*")) {
      var all = new ArrayList<ProcessStats>();
      for (var directory : directories) {
        all.add(new ProcessStats(directory));
      }
      return all;
    } catch (IOException unreadable) {
      throw new LabException("failed to list the processes in " + PROC, unreadable);
    }
  }

  /**
   * Returns the total CPU time of the namespace's processes, including their exited child
   * processes.
   */
  Duration cpuTime() {
    return all().stream().map(ProcessStats::cpuTime).reduce(Duration.ZERO, Duration::plus);
  }

  /**
   * Returns the number of write system calls made by the namespace's processes, including their
   * exited child processes.
   */
  long writes() {
    return all().stream().mapToLong(ProcessStats::writes).sum();
  }

  /**
   * Returns the sum of the processes' resident memory in bytes. A page that several processes share
   * is counted once for each of them.
   */
  long residentBytes() {
    return all().stream().mapToLong(ProcessStats::residentBytes).sum();
  }

  ProcessStats jvm() {
    return all().stream()
        .filter(process -> process.link("exe").endsWith("/java"))
        .findFirst()
        .orElseThrow(() -> new LabException("no JVM is running in network namespace " + network));
  }
}
