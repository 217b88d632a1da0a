// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.NodeAddressNatPlan;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PlannedHostResource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The nftables table that implements a {@link NodeAddressNatPlan}. The table only translates
 * addresses; the packet filter still decides whether the translated packets are allowed.
 */
public final class NodeAddressNatRules {
  /**
   * The nftables matches for packets to remote pods that need SNAT because their source would not
   * be a pod address. Edges have no routes back to such addresses. The first match selects packets
   * that kube-proxy has marked for masquerading.
   */
  private static final List<String> NON_POD_MATCHES =
      List.of(
          "meta mark & 0x4000 != 0 meta mark set meta mark ^ 0x4000",
          "IP saddr != @podsN fib saddr type local",
          "IP saddr != @podsN ct status dnat");

  /**
   * Only the first SNAT rule applies to a connection, so translating the source address to itself
   * prevents Flannel, Calico and kube-proxy from masquerading it.
   */
  private static final String KEEP_SOURCE = " meta mark & 0x4000 == 0 snat IP to IP saddr";

  private NodeAddressNatRules() {}

  /**
   * Derives the host NAT rules from a plan. Returns an empty map if nothing needs to be translated.
   */
  public static SortedMap<String, PlannedHostResource<NftTableResource>> of(NodeNetworkPlan plan) {
    var hosts = plan.cloud().hosts();
    if (hosts.isEmpty()) {
      return new TreeMap<>();
    }
    var tunnels =
        IkeWorkerDaemon.areEnabled(plan)
            ? NftTable.anonymousSet(HostNetworkSettings.TUNNEL_DEVICES)
            : HostNetworkSettings.RELAY_DEVICE;
    return NftTableResource.planned(
        table(hosts, tunnels), "hosts are reached through their pod gateway addresses");
  }

  /**
   * The DNAT chain runs after kube-proxy's DNAT, and the SNAT chain runs before kube-proxy's SNAT.
   */
  private static NftTable table(NodeAddressNatPlan hosts, String tunnels) {
    var table = NftTable.builder(NftTableName.HOST_NAT);
    for (boolean v6 : List.of(false, true)) {
      int family = v6 ? 6 : 4;
      var key = NftTable.addressKey(v6);
      Map.of(
              "pods",
              hosts.pods(),
              "remote_pods",
              hosts.remotePods(),
              "clusters",
              hosts.otherClusters())
          .entrySet()
          .stream()
          .sorted(Map.Entry.comparingByKey())
          .forEach(set ->
              table.set(
                  set.getKey() + family,
                  constant(
                      key + "; flags interval,",
                      set.getValue().stream().filter(each -> each.isV6() == v6))));
      var gateways =
          hosts.remoteGateways().entrySet().stream()
              .filter(each -> each.getKey().isV6() == v6)
              .map(each -> each.getKey() + " : " + each.getValue());
      table.set(
          "hosts" + family, constant(key + (v6 ? " : ip6" : " : ip") + " daddr; flags", gateways));
    }
    var dnat = new ArrayList<>(List.of("IP saddr @podsN dnat IP to IP daddr map @hostsN"));
    hosts
        .localGateways()
        .forEach((address, gateway) ->
            dnat.add(
                rule(
                    address,
                    "IP saddr @remote_podsN IP daddr %s meta l4proto { tcp, udp, sctp } dnat IP to %s"
                        .formatted(gateway, address))));
    var snat = new ArrayList<String>();
    var forward = new ArrayList<String>();
    if (!hosts.otherClusters().isEmpty()) {
      // Pods keep their addresses in traffic with other clusters.
      hosts.senders().forEach(sender -> addSnat("clusters", sender, snat));
      snat.add("IP daddr @clustersN" + KEEP_SOURCE);
      snat.add("IP saddr @clustersN" + KEEP_SOURCE);
      forward.add("IP saddr @remote_podsN IP daddr @clustersN ct status dnat drop");
      forward.add("IP saddr @clustersN IP daddr @remote_podsN ct status dnat drop");
      forward.add("IP saddr @clustersN IP daddr @clustersN ct status dnat drop");
    }
    addApiRelay(hosts.apiRelay(), table, snat);
    for (var sender : hosts.senders()) {
      addSnat("remote_pods", sender, snat);
      snat.add(rule(sender, "oifname " + tunnels + KEEP_SOURCE));
      snat.add(rule(sender, "IP saddr @remote_podsN IP daddr @podsN" + KEEP_SOURCE));
      forward.add(
          rule(sender, "IP saddr @remote_podsN IP daddr @remote_podsN ct status dnat drop"));
    }
    if (!forward.isEmpty()) {
      // Without this chain, edges and other clusters could use a NodePort on this node to
      // reach each other with the cloud's source address.
      table.baseChain("forward", "filter hook forward priority filter", forward);
    }
    return table
        .baseChain("prerouting", "nat hook prerouting priority dstnat + 5", dnat)
        .baseChain("postrouting", "nat hook postrouting priority srcnat - 6", snat)
        .build();
  }

  private static void addSnat(String destinations, IpAddress sender, List<String> rules) {
    for (var match : NON_POD_MATCHES) {
      rules.add(
          rule(sender, "IP daddr @%sN %s snat IP to %s".formatted(destinations, match, sender)));
    }
  }

  /**
   * Adds the rules that forward connections from edges to a random API server. The connections are
   * masqueraded, because an API server on another host has no route to the edges. The DNAT chain
   * runs before those of Services and hostPorts, so that no workload can take the port.
   */
  private static void addApiRelay(
      NodeAddressNatPlan.ApiServerRelay relay, NftTable.Builder table, List<String> snat) {
    var dnat = new ArrayList<String>();
    for (var gateway : relay.gateways()) {
      var servers = relay.servers().keySet().stream().filter(gateway::hasFamilyOf).toList();
      for (int i = 0; i < servers.size(); i++) {
        var server = servers.get(i);
        dnat.add(
            rule(
                gateway,
                "IP saddr @remote_podsN IP daddr %s tcp dport %d numgen random mod %d 0 dnat IP to %s:%d"
                    .formatted(
                        gateway,
                        CloudPodNetworkSettings.API_RELAY_PORT,
                        servers.size() - i,
                        server.isV6() ? "[" + server + "]" : server,
                        relay.servers().get(server))));
      }
      snat.add(
          rule(
              gateway,
              "ct status dnat meta l4proto tcp ct original IP daddr %s ct original proto-dst %d masquerade"
                  .formatted(gateway, CloudPodNetworkSettings.API_RELAY_PORT)));
    }
    if (!dnat.isEmpty()) {
      table.baseChain("api_relay", "nat hook prerouting priority dstnat - 15", dnat);
    }
  }

  private static String rule(IpAddress family, String template) {
    return NftTable.forFamily(template, family.isV6());
  }

  /** Declares a set whose elements no program can change without also changing the rules. */
  private static String constant(String start, Stream<?> elements) {
    var all = elements.toList();
    return start
        + " constant"
        + (all.isEmpty() ? "" : "; elements = " + NftTable.anonymousSet(all));
  }
}
