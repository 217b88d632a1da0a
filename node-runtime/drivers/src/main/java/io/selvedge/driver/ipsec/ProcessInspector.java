// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the CPU activity, open devices and sockets of a running process from proc(5), regardless of
 * the network namespace in which the process runs.
 */
record ProcessInspector(long pid) {
  private static final String TUN = "/dev/net/tun";
  private static final String INTERFACE = "iff:";
  private static final Pattern SOCKET = Pattern.compile("socket:\\[(\\d+)]");

  /**
   * The indexes of fields in proc_pid_stat(5), counted from after the command name, which can
   * contain any character.
   */
  private static final int STATE = 0;

  private static final int USER_TICKS = 11;
  private static final int SYSTEM_TICKS = 12;

  /**
   * A sample of the CPU activity of a process.
   *
   * @param ticks the total CPU time used, in clock ticks
   * @param runnable whether any thread is running, or waiting for a CPU or for disk I/O
   */
  record CpuSample(long ticks, boolean runnable) {
    /**
     * Returns whether the process used CPU time since an earlier sample, or was runnable in either
     * sample.
     */
    boolean wasActiveSince(CpuSample earlier) {
      return runnable || earlier.runnable || ticks > earlier.ticks;
    }
  }

  CpuSample sampleCpu() throws IOException {
    long ticks = 0;
    boolean runnable = false;
    try (var threads = Files.list(proc("task"))) {
      for (var thread : threads.toList()) {
        var stat = Files.readString(thread.resolve("stat"));
        var field = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        ticks += Long.parseLong(field[USER_TICKS]) + Long.parseLong(field[SYSTEM_TICKS]);
        runnable |= field[STATE].equals("R") || field[STATE].equals("D");
      }
    }
    return new CpuSample(ticks, runnable);
  }

  /**
   * A TUN device that a process has open.
   *
   * @param file the fdinfo entry of the open file descriptor
   */
  record TunDevice(Path file, String device) {
    /**
     * Returns whether the process still has this TUN device open. The check reads only one file.
     */
    boolean isOpen() {
      try {
        return device.equals(deviceOf(file));
      } catch (IOException exited) {
        return false;
      }
    }

    private static String deviceOf(Path file) throws IOException {
      return Files.readAllLines(file).stream()
          .filter(line -> line.startsWith(INTERFACE))
          .map(line -> line.substring(INTERFACE.length()).strip())
          .findFirst()
          .orElse("");
    }
  }

  /**
   * Returns the TUN device that the process has open, or null if there is none or the device was
   * deleted.
   */
  @Nullable TunDevice tun() throws IOException {
    for (var file : openFiles()) {
      if (file.target().equals(TUN)) {
        var info = proc("fdinfo").resolve(file.number());
        var device = TunDevice.deviceOf(info);
        if (!device.isEmpty()) {
          return new TunDevice(info, device);
        }
      }
    }
    return null;
  }

  /**
   * Returns whether a device exists in the network namespace of the process. Returns false if the
   * process has exited.
   */
  boolean hasDevice(String device) {
    try {
      return lines("net/dev").anyMatch(line -> line.stripLeading().startsWith(device + ":"));
    } catch (IOException exited) {
      return false;
    }
  }

  /** Returns the local ports of the process's IPv4 UDP sockets. */
  SortedSet<Integer> udpPorts() throws IOException {
    var inodes = new HashSet<String>();
    for (var file : openFiles()) {
      var socket = SOCKET.matcher(file.target());
      if (socket.matches()) {
        inodes.add(socket.group(1));
      }
    }
    return sockets(lines("net/udp"))
        .filter(each -> inodes.contains(each.inode()))
        .map(UdpSocket::port)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the file descriptors of the process's UDP sockets. */
  List<Integer> udpDescriptors() throws IOException {
    var sockets =
        udpSockets().map(each -> "socket:[" + each.inode() + "]").collect(Collectors.toSet());
    return openFiles().stream()
        .filter(file -> sockets.contains(file.target()))
        .map(file -> Integer.valueOf(file.number()))
        .toList();
  }

  /** Returns the resident memory of the process in bytes, or 0 if it has exited. */
  long residentBytes() throws IOException {
    return lines("status")
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToLong(line -> 1_024 * Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }

  /**
   * Describes the other process that is bound to a UDP port, or returns null if the port is free.
   */
  @Nullable String describePortOwner(int port) throws IOException {
    Set<String> sockets =
        udpSockets()
            .filter(each -> each.port() == port)
            .map(each -> "socket:[" + each.inode() + "]")
            .collect(Collectors.toSet());
    if (sockets.isEmpty()) {
      return null;
    }
    for (var process : ProcessHandle.allProcesses().toList()) {
      var other = new ProcessInspector(process.pid());
      try {
        if (process.pid() != pid
            && other.openFiles().stream().anyMatch(file -> sockets.contains(file.target()))) {
          return "process %d (%s)%s"
              .formatted(
                  process.pid(),
                  Files.readString(other.proc("comm")).strip(),
                  describeUnit(Files.readString(other.proc("cgroup"))));
        }
      } catch (IOException exited) {
        // A process that has exited has no sockets.
      }
    }
    return "another program";
  }

  /** Names the systemd service of a process, given its file in cgroups(7), if it has one. */
  static String describeUnit(String cgroups) {
    var unit = Pattern.compile("(?m)[^/\n]+[.]service$").matcher(cgroups);
    return unit.find() ? " of the unit " + unit.group() : "";
  }

  private record OpenFile(String number, String target) {}

  private record UdpSocket(int port, String inode) {}

  private List<OpenFile> openFiles() throws IOException {
    try (var files = Files.list(proc("fd"))) {
      return files
          .flatMap(file -> {
            try {
              return Stream.of(
                  new OpenFile(
                      file.getFileName().toString(), Files.readSymbolicLink(file).toString()));
            } catch (IOException closedMeanwhile) {
              return Stream.of();
            }
          })
          .toList();
    }
  }

  /** Returns all UDP sockets in the network namespace of the process. */
  private Stream<UdpSocket> udpSockets() throws IOException {
    return sockets(Stream.concat(lines("net/udp"), lines("net/udp6")));
  }

  private static Stream<UdpSocket> sockets(Stream<String> lines) {
    return lines
        .map(line -> line.strip().split("\\s+"))
        .filter(field -> field.length > 9 && field[0].endsWith(":"))
        .map(field ->
            new UdpSocket(
                Integer.parseInt(field[1].substring(field[1].lastIndexOf(':') + 1), 16), field[9]));
  }

  /**
   * Returns the lines of a proc file, or no lines if the file does not exist, as is the case for
   * udp6 on a kernel without IPv6.
   */
  private Stream<String> lines(String file) throws IOException {
    return Files.exists(proc(file)) ? Files.readAllLines(proc(file)).stream() : Stream.of();
  }

  private Path proc(String file) {
    return Path.of("/proc", Long.toString(pid), file);
  }
}
