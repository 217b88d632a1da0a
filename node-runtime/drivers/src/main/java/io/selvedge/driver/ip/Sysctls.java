// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/** Reads sysctls in the network namespace of the calling thread. */
final class Sysctls {
  private static final int MAX_VALUE_BYTES = 256;

  private Sysctls() {}

  /**
   * Returns the values of the sysctls that exist, by name. As in sysctl(8), a slash in a name
   * represents a dot in the name of a device.
   */
  static Map<String, String> read(Collection<String> names) {
    var values = new TreeMap<String, String>();
    var bytes = new byte[MAX_VALUE_BYTES];
    for (var name : names) {
      var path = name.replace('/', ' ').replace('.', '/').replace(' ', '.');
      try (var file = new FileInputStream("/proc/sys/" + path)) {
        // The kernel returns a number only to the first read.
        int length = Math.max(0, file.read(bytes));
        values.put(name, new String(bytes, 0, length, StandardCharsets.UTF_8).strip());
      } catch (IOException absent) {
        // The device does not exist yet, or the kernel has no IPv6.
      }
    }
    return values;
  }
}
