// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the counters of the packet filter, which mainly count dropped packets. */
@FunctionalInterface
public interface DropCounters {
  /** The end of the name of each drop counter. */
  String SUFFIX = "_dropped";

  /** Returns the drop counters keyed by counter name, which identifies the reason for the drop. */
  Map<String, NftCounter> read() throws IOException;

  /**
   * Returns the total number of dropped packets in this process's network namespace, or null if the
   * counters cannot be read. Uses netlink and starts no external program.
   */
  static @Nullable Long total() {
    try (var nftables = new Nftables(new CommandRunner(List.of()))) {
      long total = 0;
      for (var counter : nftables.counters(NftTableName.FILTER).entrySet()) {
        total += counter.getKey().endsWith(SUFFIX) ? counter.getValue().packets() : 0;
      }
      return total;
    } catch (IOException unreadable) {
      return null;
    }
  }

  /**
   * Returns the counters of packets dropped because their source and destination are not allowed to
   * communicate, keyed by prefix pair. Only a limited number of pairs is tracked.
   */
  default Map<DroppedTrafficPrefixes, NftCounter> deniedPairs() throws IOException {
    return Map.of();
  }

  /**
   * Returns the number of packets whose addresses a connector has translated, keyed by {@code in}
   * and {@code out}. The map is empty on a node that translates nothing.
   */
  default Map<String, Long> translatedPackets() throws IOException {
    return Map.of();
  }
}
