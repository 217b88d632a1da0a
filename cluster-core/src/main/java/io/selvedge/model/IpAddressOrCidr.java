// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/** An address or a CIDR, which belongs to either IPv4 or IPv6. */
public interface IpAddressOrCidr {
  boolean isV6();

  default boolean hasFamilyOf(IpAddressOrCidr other) {
    return isV6() == other.isV6();
  }
}
