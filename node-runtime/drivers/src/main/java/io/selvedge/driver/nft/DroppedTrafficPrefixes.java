// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;

/**
 * A source and destination prefix between which the packet filter dropped unauthorized traffic. The
 * prefixes are always /24 for IPv4 and /64 for IPv6, the usual size of a node's pod CIDR.
 */
public record DroppedTrafficPrefixes(Cidr from, Cidr to) {
  /** The maximum number of denied pairs per address family that are counted individually. */
  static final int MAX_COUNTED = 1024;

  private static final int V4_LENGTH = 24;
  private static final int V6_LENGTH = 64;

  /** Returns the name of the nftables set that counts the denied pairs of an address family. */
  static String set(boolean v6) {
    return v6 ? "denied6" : "denied4";
  }

  /**
   * Converts an nftables set element, which stores the first address of each prefix, into a denied
   * pair.
   */
  static DroppedTrafficPrefixes of(NftElement element) {
    int size = element.key().size() / 2;
    return new DroppedTrafficPrefixes(
        prefix(element.keyPart(0, size)), prefix(element.keyPart(size, size)));
  }

  private static Cidr prefix(Bytes address) {
    var first = new IpAddress(address);
    return Cidr.of(first, first.isV6() ? V6_LENGTH : V4_LENGTH);
  }
}
