// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.IpAddress;
import java.util.List;

/** The NAT behavior of a lab site's gateway for UDP, in the terms of RFC 4787. */
public enum NatType {
  /** No NAT: the site's LAN is publicly routed. */
  NONE("false"),
  /**
   * A typical home router, which preserves source ports where possible and uses address- and
   * port-dependent filtering.
   */
  PORT_DEPENDENT("true"),
  /**
   * A NAT with endpoint-independent filtering: any host can send through an existing mapping,
   * including hosts on the same LAN (hairpinning).
   */
  ENDPOINT_INDEPENDENT("endpoint-independent"),
  /**
   * A NAT with address-dependent filtering: it accepts packets from any port of an address that the
   * internal host has sent to.
   */
  ADDRESS_DEPENDENT("address-dependent"),
  /** A symmetric NAT, which uses a different external port for each destination. */
  SYMMETRIC("symmetric"),
  /**
   * A home router behind a carrier-grade NAT that rewrites ports and expires idle mappings after 30
   * seconds.
   */
  DOUBLE("double");

  private static final String MATCH_UPLINK = "oifname \"wan\" ";

  private static final int FIRST_PORT = 24_500;

  private final String value;

  NatType(String value) {
    this.value = value;
  }

  /** Returns the value that selects this NAT type in the Lab document. */
  @Override
  public String toString() {
    return value;
  }

  /**
   * Returns the nftables ruleset for a site gateway whose uplink interface is {@code wan}. For
   * double NAT, this is the ruleset of the inner gateway.
   */
  String rules(IpAddress publicAddress, List<IpAddress> nodes) {
    return switch (this) {
      case NONE -> "";
      case PORT_DEPENDENT, DOUBLE -> ruleset("", "", "", MATCH_UPLINK + "masquerade");
      case SYMMETRIC -> ruleset("", "", "", MATCH_UPLINK + "masquerade fully-random");
      case ENDPOINT_INDEPENDENT -> endpointIndependentRules(publicAddress, nodes);

      case ADDRESS_DEPENDENT ->
          ruleset(
              "map inside { type ipv4_addr . inet_service : ipv4_addr; flags dynamic, timeout;"
                  + " timeout 30s; }",
              "iifname \"wan\" meta l4proto udp dnat ip to ip saddr . udp dport map @inside",
              "oifname \"wan\" update @inside { ip daddr . udp sport : ip saddr }",
              MATCH_UPLINK + "masquerade");
    };
  }

  private static String endpointIndependentRules(IpAddress publicAddress, List<IpAddress> nodes) {
    var dnat = new StringBuilder();
    var snat = new StringBuilder();
    for (int i = 0; i < nodes.size(); i++) {
      dnat.append(
          "ip daddr %s udp dport %d dnat ip to %s:4500; "
              .formatted(publicAddress, FIRST_PORT + i, nodes.get(i)));
      snat.append(
          "ip saddr %s udp sport 4500 snat ip to %s:%d; "
              .formatted(nodes.get(i), publicAddress, FIRST_PORT + i));
    }
    return ruleset("", dnat.toString(), "", snat + MATCH_UPLINK + "masquerade");
  }

  /**
   * Returns the nftables ruleset for the outer gateway of a double NAT. It maps the IKE port 4500
   * to a different port, which is the same for all destinations.
   */
  static String carrierNatRules() {
    return ruleset(
        "",
        "",
        "",
        MATCH_UPLINK + "udp sport 4500 masquerade to :14500; " + MATCH_UPLINK + "masquerade");
  }

  private static String ruleset(String maps, String dnat, String forward, String snat) {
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
        .formatted(maps, dnat, forward, snat);
  }
}
