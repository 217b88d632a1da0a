// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.NftTable;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.NodeDnsServerAddresses;
import java.io.IOException;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Manages the nftables table that delivers DNS queries to the node's DNS server. Not thread-safe.
 *
 * <p>Only the first matching NAT rule applies to a connection. Translating the server's address to
 * itself therefore hides the queries from later rules, such as those of a pod with hostPort 53.
 * Unlike {@code notrack}, this lets an earlier rule redirect the queries, and lets stateful host
 * firewalls accept the responses.
 */
public final class DnsNatTable {

  /**
   * The priority of the DNAT chains. The kernel allows only one earlier priority for NAT chains,
   * which {@link DnsFallbackTable} uses.
   */
  static final int PRIORITY = -198;

  private static final String QUERY = " meta l4proto { tcp, udp } th dport 53 ";

  private final CommandRunner commands;
  private @Nullable NodeDnsServerAddresses applied;

  public DnsNatTable(CommandRunner commands) {
    this.commands = commands;
  }

  /**
   * Replaces the table in one transaction, unless it already implements the path. Deletes the table
   * if the path has no servers.
   *
   * @param verify whether another program may have changed the table since the last call
   */
  public void apply(NodeDnsServerAddresses path, boolean verify) throws IOException {
    if (path.equals(applied) && !verify) {
      return;
    }
    applied = null;
    try (var nftables = new Nftables(commands)) {
      if (path.servers().isEmpty()) {
        nftables.delete(NftTableName.DNS_NAT);
      } else if (!nftables.isInstalled(table(path))) {
        nftables.replace(table(path));
      }
    }
    applied = path;
  }

  private static NftTable table(NodeDnsServerAddresses path) {
    var pods = new ArrayList<String>();
    var host = new ArrayList<String>();
    var hostSources = new ArrayList<String>();
    for (var server : path.servers()) {
      pods.add(dnat(server, server));
      host.add(dnat(server, server));
      // The host may select a source address that the server does not accept.
      hostSources.add(
          "oif lo %1$s daddr %2$s%3$ssnat %1$s to %2$s".formatted(family(server), server, QUERY));
    }
    for (var address : path.clusterIps()) {
      var rule = dnat(address, path.serverFor(address));
      pods.add(
          "%s saddr %s %s"
              .formatted(
                  family(address),
                  NftTable.anonymousSet(Cidr.merged(path.podsFor(address))),
                  rule));
      host.add(rule);
    }
    host.add(
        "ip saddr %s %s"
            .formatted(
                NodeDnsServerAddresses.STUB_CLIENT,
                dnat(NodeDnsServerAddresses.STUB_RESOLVER, NodeDnsServerAddresses.STUB_RESOLVER)));
    return NftTable.builder(NftTableName.DNS_NAT)
        .baseChain("prerouting", "nat hook prerouting priority " + PRIORITY, pods)
        .baseChain("output", "nat hook output priority " + PRIORITY, host)
        .baseChain("postrouting", "nat hook postrouting priority 85", hostSources)
        .build();
  }

  private static String dnat(IpAddress from, IpAddress to) {
    return "%1$s daddr %2$s%3$sdnat %1$s to %4$s".formatted(family(from), from, QUERY, to);
  }

  private static String family(IpAddress address) {
    return address.isV6() ? "ip6" : "ip";
  }
}
