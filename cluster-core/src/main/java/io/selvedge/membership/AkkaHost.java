// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;

/** The fabric address of a node as the host of an address of Akka's, which is a URI. */
public final class AkkaHost {
    private AkkaHost() {}

    /** One of IPv6 stands in brackets (RFC 3986). */
    public static String of(IpAddress node) {
        return node.isV6() ? "[" + node + "]" : node.toString();
    }

    public static IpAddress parse(String host) {
        return IpAddress.parse(
                host.startsWith("[") && host.endsWith("]")
                        ? host.substring(1, host.length() - 1)
                        : host);
    }
}
