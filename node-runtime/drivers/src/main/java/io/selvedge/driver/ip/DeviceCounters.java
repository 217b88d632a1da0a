// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** The traffic counters of a network device, as in {@code /proc/net/dev}; see proc_pid_net(5). */
public record DeviceCounters(long receivedBytes, long sentBytes, long sentPackets) {
  public static final DeviceCounters ZERO = new DeviceCounters(0, 0, 0);

  /** Returns the counters of all devices in this thread's network namespace, by name. */
  public static Map<String, DeviceCounters> read() throws IOException {
    var counters = new HashMap<String, DeviceCounters>();
    for (var line : Files.readAllLines(Path.of("/proc/thread-self/net/dev"))) {
      var field = line.strip().split("[: ]+", -1);
      if (line.contains(":")) {
        counters.put(
            field[0],
            new DeviceCounters(
                Long.parseLong(field[1]), Long.parseLong(field[9]), Long.parseLong(field[10])));
      }
    }
    return counters;
  }
}
