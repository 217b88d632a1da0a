// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.IpAddress;
import java.util.List;

/** What the box before a site does to UDP, in the words of RFC 4787. */
public enum Nat {
    /** Nothing: the LAN is public. */
    NONE("false"),
    /** A home router: keeps ports where it can, and lets in only answers, by address and port. */
    PORT_DEPENDENT("true"),
    /** Lets anybody in by a mapping that stands, also from its own LAN (hairpin). */
    ENDPOINT_INDEPENDENT("endpoint-independent"),
    /** Lets in all ports of an address that was spoken to. */
    ADDRESS_DEPENDENT("address-dependent"),
    /** Has another port for each destination. */
    SYMMETRIC("symmetric"),
    /** A home router behind a carrier's NAT, which changes ports and forgets them after 30 s. */
    DOUBLE("double");

    private static final String OUT = "oifname \"wan\" ";

    private static final int FIRST_PORT = 24_500;

    private final String word;

    Nat(String word) {
        this.word = word;
    }

    /** As the Lab document has it. */
    @Override
    public String toString() {
        return word;
    }

    /** The rules of its box, whose uplink is {@code wan}; of two boxes, those of the inner one. */
    String rules(IpAddress outside, List<IpAddress> nodes) {
        return switch (this) {
            case NONE -> "";
            case PORT_DEPENDENT, DOUBLE -> box("", "", "", OUT + "masquerade");
            case SYMMETRIC -> box("", "", "", OUT + "masquerade fully-random");
            case ENDPOINT_INDEPENDENT -> forAnybody(outside, nodes);

            case ADDRESS_DEPENDENT ->
                    box(
                            "map inside { type ipv4_addr . inet_service : ipv4_addr; flags dynamic, timeout; timeout 30s; }",
                            "iifname \"wan\" meta l4proto udp dnat ip to ip saddr . udp dport map @inside",
                            "oifname \"wan\" update @inside { ip daddr . udp sport : ip saddr }",
                            OUT + "masquerade");
        };
    }

    private static String forAnybody(IpAddress outside, List<IpAddress> nodes) {
        var in = new StringBuilder();
        var hide = new StringBuilder();
        for (int i = 0; i < nodes.size(); i++) {
            in.append(
                    "ip daddr %s udp dport %d dnat ip to %s:4500; "
                            .formatted(outside, FIRST_PORT + i, nodes.get(i)));
            hide.append(
                    "ip saddr %s udp sport 4500 snat ip to %s:%d; "
                            .formatted(nodes.get(i), outside, FIRST_PORT + i));
        }
        return box("", in.toString(), "", hide + OUT + "masquerade");
    }

    /**
     * Those of the outer one of two: IKE's port gets another one, the same for all destinations.
     */
    static String carrier() {
        return box("", "", "", OUT + "udp sport 4500 masquerade to :14500; " + OUT + "masquerade");
    }

    private static String box(String memory, String in, String out, String hide) {
        return """
        table inet box {
        \t%s
        \tchain prerouting {
        \t\ttype nat hook prerouting priority dstnat; policy accept;
        \t\t%s
        \t}
        \tchain input {
        \t\ttype filter hook input priority filter; policy accept;
        \t\tiifname "wan" ct state != { established, related } drop
        \t}
        \tchain forward {
        \t\ttype filter hook forward priority filter; policy accept;
        \t\t%s
        \t\tct status dnat accept
        \t\tiifname "wan" ct state != { established, related } drop
        \t}
        \tchain postrouting {
        \t\ttype nat hook postrouting priority srcnat; policy accept;
        \t\t%s
        \t}
        }
        """
                .formatted(memory, in, out, hide);
    }
}
