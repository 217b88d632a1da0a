// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The usage of the connection tracking table in the network namespace of the calling thread.
 *
 * @param limit the number of entries above which the kernel drops new connections
 */
public record ConntrackUsage(long entries, long limit) {
  private static final String PREFIX = "net.netfilter.nf_conntrack_";
  private static final String COUNT = PREFIX + "count";
  private static final String MAX = PREFIX + "max";
  private static final String ESTABLISHED = PREFIX + "tcp_timeout_established";
  private static final String CLOSE_WAIT = PREFIX + "tcp_timeout_close_wait";
  private static final long DAY_SECONDS = 86_400;

  /**
   * The least values of the sysctls. The timeouts are those of kube-proxy. A segment outside the
   * TCP window would otherwise be invalid, skip NAT, and make its receiver reset the connection.
   */
  public static final Map<String, Long> SETTINGS =
      Map.of(ESTABLISHED, DAY_SECONDS, CLOSE_WAIT, 3_600L, PREFIX + "tcp_be_liberal", 1L);

  /** Returns the current usage, or null if the kernel tracks no connections. */
  public static @Nullable ConntrackUsage read() {
    var values = Sysctls.read(List.of(COUNT, MAX));
    var count = values.get(COUNT);
    var max = values.get(MAX);
    return count == null || max == null
        ? null
        : new ConntrackUsage(Long.parseLong(count), Long.parseLong(max));
  }

  /** Returns whether at least a percentage of the table is used. A limit of 0 means no limit. */
  public boolean exceeds(int percent) {
    return limit > 0 && 100 * entries >= percent * limit;
  }

  /**
   * Raises the sysctls to kube-proxy's defaults, and lowers only the kernel's own default for
   * established connections. The size is read-only outside the initial network namespace.
   */
  public static void tune() throws IOException {
    // Once any program has tuned the timeouts, five days are an administrator's choice.
    if (Sysctls.read(List.of(ESTABLISHED, CLOSE_WAIT))
        .equals(Map.of(ESTABLISHED, "432000", CLOSE_WAIT, "60"))) {
      write(ESTABLISHED, DAY_SECONDS);
    }
    for (var setting : SETTINGS.entrySet()) {
      raise(setting.getKey(), setting.getValue());
    }
    // The JVM counts only the processors that its container may use.
    long cpus =
        Files.readAllLines(Path.of("/proc/stat")).stream()
            .filter(line -> line.matches("cpu\\d.*"))
            .count();
    long size = Math.clamp(32_768 * cpus, 131_072, 1_048_576);
    raise(MAX, size);
    raise(PREFIX + "buckets", size / 4);
  }

  private static void raise(String name, long least) throws IOException {
    long current = Long.parseLong(Sysctls.read(List.of(name)).getOrDefault(name, "" + least));
    if (current < least && !(name.equals(MAX) && current == 0)) {
      write(name, least);
    }
  }

  private static void write(String name, long value) throws IOException {
    var file = Path.of("/proc/sys", name.replace('.', '/'));
    if (Files.isWritable(file)) {
      Files.writeString(file, Long.toString(value));
    }
  }
}
