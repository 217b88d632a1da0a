// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.nft.NftPacketTracer.Hook;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.TextFormatting;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * A rule that accepts required traffic, independent of the firewall that gets it.
 *
 * @param from the source prefixes of both IP families; empty for any
 * @param to the same for the destination
 * @param ports destination ports; empty for any
 */
public record HostFirewallAllowRule(
    RequiredTraffic traffic,
    Hook hook,
    Collection<Cidr> from,
    Collection<Cidr> to,
    Packets packets,
    List<?> ports) {

  /** The packets between the addresses that a rule accepts. */
  public enum Packets {
    ALL,
    REPLIES,
    ICMP,
    TCP,
    UDP,
    SCTP
  }

  public HostFirewallAllowRule(
      RequiredTraffic traffic, Hook hook, Collection<Cidr> from, Collection<Cidr> to) {
    this(traffic, hook, from, to, Packets.ALL, List.of());
  }

  /** Returns a copy that accepts only some packets. */
  public HostFirewallAllowRule only(Packets kind, Object... toPorts) {
    return new HostFirewallAllowRule(traffic, hook, from, to, kind, List.of(toPorts));
  }

  /** Returns the part for one IP family, or nothing if the rule has no such prefixes. */
  Stream<HostFirewallAllowRule> inFamily(boolean v6) {
    var sources = Cidr.merged(from.stream().filter(each -> each.isV6() == v6).toList());
    var targets = Cidr.merged(to.stream().filter(each -> each.isV6() == v6).toList());
    return sources.isEmpty() == from.isEmpty() && targets.isEmpty() == to.isEmpty()
        ? Stream.of(new HostFirewallAllowRule(traffic, hook, sources, targets, packets, ports))
        : Stream.empty();
  }

  String nft(boolean v6) {
    var family = v6 ? "ip6" : "ip";
    return list(family + " saddr { %s } ", from)
        + list(family + " daddr { %s } ", to)
        + switch (packets) {
          case ALL -> "";
          case REPLIES -> "ct state established,related ";
          case ICMP -> "meta l4proto " + protocol(v6) + " ";
          default -> list(protocol(v6) + " dport { %s } ", ports);
        }
        + (traffic == RequiredTraffic.PUBLISHED_PORTS ? "ct status dnat accept" : "accept");
  }

  String iptables(boolean v6) {
    return list("-s %s ", from)
        + list("-d %s ", to)
        + switch (packets) {
          case ALL -> "";
          case REPLIES -> "-m conntrack --ctstate ESTABLISHED,RELATED ";
          default -> "-p " + protocol(v6) + " ";
        }
        + list("-m multiport --dports %s ", ports)
        + (traffic == RequiredTraffic.PUBLISHED_PORTS ? "-m conntrack --ctstate DNAT " : "")
        + "-j ACCEPT";
  }

  /** Returns the arguments of {@code ufw allow}. ufw itself accepts pings and replies. */
  Stream<String> ufw() {
    var protocol = ports.isEmpty() ? "" : " proto " + protocol(false);
    return packets == Packets.ICMP || packets == Packets.REPLIES
        ? Stream.empty()
        : combine(each("from %s", from, "from any"), each(" to %s", to, " to any"))
            .map(addresses -> addresses + list(" port %s", ports) + protocol);
  }

  /** Returns the options of {@code firewall-cmd}. firewalld itself accepts pings and replies. */
  Stream<String> firewalld(boolean v6) {
    if (packets == Packets.ICMP || packets == Packets.REPLIES) {
      return Stream.empty();
    }
    var family = from.isEmpty() && to.isEmpty() ? "" : v6 ? " family=ipv6" : " family=ipv4";
    var addresses =
        combine(each(" source address=%s", from, ""), each(" destination address=%s", to, ""));
    return combine(addresses.toList(), each(" port port=%s protocol=" + protocol(v6), ports, ""))
        .map(match -> "--add-rich-rule='rule" + family + match + " accept'");
  }

  private String protocol(boolean v6) {
    return v6 && packets == Packets.ICMP ? "ipv6-icmp" : EnumNames.lower(packets);
  }

  private static String list(String format, Collection<?> values) {
    return values.isEmpty() ? "" : format.formatted(TextFormatting.join(",", values));
  }

  private static List<String> each(String format, Collection<?> values, String ifEmpty) {
    return values.isEmpty() ? List.of(ifEmpty) : values.stream().map(format::formatted).toList();
  }

  private static Stream<String> combine(List<String> starts, List<String> ends) {
    return starts.stream().flatMap(start -> ends.stream().map(start::concat));
  }
}
