// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.plan.service.Frontend;
import java.util.List;
import java.util.Locale;

/** The sets and maps of the table; each is there once for IPv4, and once for IPv6. */
enum ServiceSet {
    /**
     * By frontend and draw, the backend. Each protocol has its own: nft takes no rule for a map of
     * the kernel's whose ports are of any.
     */
    TO_TCP("map", endpoints("tcp")),
    TO_UDP("map", endpoints("udp")),
    TO_SCTP("map", endpoints("sctp")),
    /** Frontends with the seconds of their affinity. */
    AFFINITY("set", "typeof IP daddr . meta l4proto . th dport . numgen random mod 1"),
    NODE_PORTS("set", "type inet_proto . inet_service"),
    /** Those whose external traffic policy is Local. */
    LOCAL_PORTS("set", "type inet_proto . inet_service"),
    /** Frontends with each pod of this node behind them, as client and as backend. */
    HAIRPINS("set", "type ADDRESS . inet_proto . inet_service . ADDRESS . ADDRESS"),
    /**
     * By client and frontend, the address that it went to; packets fill this and the next two.
     * Their keys may have 16 bytes, so an address of IPv6 is there by its hash.
     */
    CLIENTS("map", remembered("IP daddr")),
    CLIENT_PORTS("map", remembered("th dport")),
    /** The address that it asked for. */
    CLIENT_FRONTS("map", remembered("IP daddr"));

    /** Those that hold what is planned. */
    static final List<ServiceSet> PLANNED =
            List.of(TO_TCP, TO_UDP, TO_SCTP, AFFINITY, NODE_PORTS, LOCAL_PORTS, HAIRPINS);

    private final String kind;
    private final String type;

    ServiceSet(String kind, String type) {
        this.kind = kind;
        this.type = type;
    }

    static ServiceSet of(Frontend.Protocol protocol) {
        return switch (protocol) {
            case TCP -> TO_TCP;
            case UDP -> TO_UDP;
            case SCTP -> TO_SCTP;
        };
    }

    private static String endpoints(String protocol) {
        return "typeof IP daddr . %s dport . numgen random mod 1 : IP daddr . %1$s dport"
                .formatted(protocol);
    }

    private static String remembered(String what) {
        return "typeof SHORT . SHORT . meta l4proto . th dport : "
                + what
                + "; flags dynamic, timeout; size 65536";
    }

    String in(boolean v6) {
        return name().toLowerCase(Locale.ROOT) + (v6 ? 6 : 4);
    }

    String declaration(boolean v6) {
        return "%s %s { %s; }"
                .formatted(
                        kind,
                        in(v6),
                        type.replace("SHORT", v6 ? "numgen random mod 1" : "ip daddr")
                                .replace("IP", v6 ? "ip6" : "ip")
                                .replace("ADDRESS", v6 ? "ipv6_addr" : "ipv4_addr"));
    }
}
