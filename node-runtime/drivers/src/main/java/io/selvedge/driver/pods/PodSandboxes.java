// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.RunningPod;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The pod sandboxes reported by one source on the host, such as the container runtime.
 *
 * @param known the IDs of all sandboxes that the source knows, including stopped sandboxes
 */
record PodSandboxes(Set<String> known, List<RunningPod> running) {
  /**
   * Parses an IP address with an optional prefix length. Returns an empty stream if the text is not
   * an address.
   */
  static Stream<IpAddress> address(String text) {
    try {
      return Stream.of(IpAddress.parse(text.replaceFirst("/.*", "")));
    } catch (IllegalArgumentException invalid) {
      return Stream.of();
    }
  }
}
