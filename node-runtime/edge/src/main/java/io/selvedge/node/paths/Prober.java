// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import java.util.SortedSet;

/**
 * Sends ICMP echo requests to a set of addresses and reports each reply. Probes are infrequent
 * while all addresses reply, and fast while a failure is suspected.
 */
public interface Prober extends AutoCloseable {
  /**
   * Sets the addresses to probe. Calling this method again with the same addresses has no effect.
   *
   * @param continuous the subset of the addresses that is probed even when no failure is suspected
   */
  void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> continuous);

  /** Probes the given addresses at the fast rate for a short time. */
  void probeFast(SortedSet<IpAddress> addresses);

  @Override
  void close();
}
