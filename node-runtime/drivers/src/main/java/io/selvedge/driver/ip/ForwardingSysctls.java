// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.plan.KernelIpResource.DeviceForwarding;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * The per-device sysctls that can block packet forwarding even when it is enabled for the whole
 * host.
 */
final class ForwardingSysctls {
  private ForwardingSysctls() {}

  /** Returns the required sysctl values for a device, keyed by sysctl name. */
  static SequencedMap<String, String> settings(String device) {
    var settings = new LinkedHashMap<String, String>();
    settings.put("net.ipv4.conf." + device + ".forwarding", "1");
    settings.put("net.ipv4.conf." + device + ".rp_filter", "0");
    return settings;
  }

  /**
   * Returns the devices whose sysctls all have the values that forwarding requires. A sysctl that
   * does not exist, for example because its device has not been created yet, is assumed to have the
   * required value.
   */
  static Stream<DeviceForwarding> enabledDevices(
      SortedSet<String> devices, Map<String, String> values) {
    return devices.stream()
        .filter(device ->
            settings(device).entrySet().stream()
                .allMatch(required ->
                    values
                        .getOrDefault(required.getKey(), required.getValue())
                        .equals(required.getValue())))
        .map(DeviceForwarding::new);
  }
}
