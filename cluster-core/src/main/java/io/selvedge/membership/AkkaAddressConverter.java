// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;

/**
 * Converts between a node's fabric address and the host part of an Akka address, which is a URI.
 */
public final class AkkaAddressConverter {
  private AkkaAddressConverter() {}

  /** Formats an address as a URI host. An IPv6 address is enclosed in brackets (RFC 3986). */
  public static String of(IpAddress node) {
    return node.isV6() ? "[" + node + "]" : node.toString();
  }

  public static IpAddress parse(String host) {
    return IpAddress.parse(
        host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host);
  }
}
