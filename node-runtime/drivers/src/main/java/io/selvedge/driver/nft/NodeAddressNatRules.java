// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.CloudNetwork;
import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNat;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.Plan;
import io.selvedge.plan.PlanReason;
import io.selvedge.plan.PlannedResource;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nftables table that implements a {@link HostNat}. The table only translates addresses; the
 * packet filter still decides whether the translated packets are allowed.
 *
 * @param script one transaction for {@code nft -f}
 */
public record NodeAddressNatRules(String script) implements HostResource {

    static final String TABLE = "inet selvedge-hosts";
    static final String DELETE_SCRIPT = "table %s {}\ndelete table %1$s\n".formatted(TABLE);

    /**
     * The nftables matches for packets to remote pods that need SNAT because their source would not
     * be a pod address. Edges have no routes back to such addresses. The first match selects
     * packets that kube-proxy has marked for masquerading.
     */
    private static final List<String> NON_POD_MATCHES =
            List.of(
                    "meta mark & 0x4000 != 0 meta mark set meta mark ^ 0x4000",
                    "IP saddr != @pods_IP fib saddr type local",
                    "IP saddr != @pods_IP ct status dnat");

    /**
     * Derives the host NAT rules from a plan. Returns an empty map if nothing needs to be
     * translated.
     */
    public static SortedMap<String, PlannedResource<NodeAddressNatRules>> of(Plan plan) {
        var hosts = plan.cloud().hosts();
        var planned = new TreeMap<String, PlannedResource<NodeAddressNatRules>>();
        if (!hosts.isEmpty()) {
            var tunnels =
                    IkeWorkerDaemon.areEnabled(plan)
                            ? "{ %s }"
                                    .formatted(
                                            String.join(", ", HostNetworkSettings.TUNNEL_DEVICES))
                            : HostNetworkSettings.RELAY_DEVICE;
            var rules =
                    new NodeAddressNatRules(
                            DELETE_SCRIPT
                                    + "table "
                                    + TABLE
                                    + " {\n"
                                    + family(hosts, tunnels, false)
                                    + family(hosts, tunnels, true)
                                    + "}\n");
            planned.put(
                    rules.key(),
                    new PlannedResource<>(
                            rules,
                            new PlanReason(
                                    "hosts are reached through their pod gateway addresses",
                                    List.of())));
        }
        return planned;
    }

    @Override
    public String key() {
        return "host rules " + Digests.sha256Hex(script);
    }

    /**
     * Renders the sets and chains of one address family. The DNAT chain runs after kube-proxy's
     * DNAT, and the SNAT chain runs before kube-proxy's SNAT.
     */
    private static String family(HostNat hosts, String tunnels, boolean v6) {
        var ip = v6 ? "ip6" : "ip";
        var dnatRules = new StringBuilder();
        var snatRules = new StringBuilder();
        var extraChains = new StringBuilder();
        for (var gateway : hosts.apiRelay().gateways()) {
            if (gateway.isV6() == v6) {
                addApiRelay(gateway, hosts.apiRelay().servers(), extraChains, snatRules);
            }
        }
        hosts.localGateways()
                .forEach((address, gateway) -> {
                    if (address.isV6() == v6) {
                        dnatRules.append(
                                "%s saddr @far_%1$s %1$s daddr %s meta l4proto { tcp, udp, sctp } dnat %1$s to %s;"
                                        .formatted(ip, gateway, address));
                    }
                });
        if (!hosts.otherClusters().isEmpty()) {
            addOtherClusters(hosts, v6, extraChains);
        }
        for (var sender : hosts.senders()) {
            if (sender.isV6() == v6) {
                for (var match : NON_POD_MATCHES) {
                    snatRules.append(
                            "%s daddr @far_%1$s %s snat %1$s to %s;"
                                    .formatted(ip, match.replace("IP", ip), sender));
                }
                // Flannel would masquerade this forwarded traffic. Only the first SNAT rule applies
                // to a connection, so translating the source address to itself prevents that.
                for (var transitMatch :
                        List.of("oifname " + tunnels, "IP saddr @far_IP IP daddr @pods_IP")) {
                    snatRules.append(
                            "%s meta mark & 0x4000 == 0 snat IP to IP saddr;"
                                    .formatted(transitMatch)
                                    .replace("IP", ip));
                }
                // Without this rule, an edge could use a NodePort on this node to reach another
                // edge with the cloud's source address.
                extraChains.append(
                        "chain passing_%s { type filter hook forward priority filter; %1$s saddr @far_%1$s %1$s daddr @far_%1$s ct status dnat drop; }"
                                .formatted(ip));
            }
        }
        return
"""
set pods_%1$s { %2$s; flags interval; %3$s }
set far_%1$s { %2$s; flags interval; %4$s }
map hosts_%1$s { %2$s : %1$s daddr; %5$s }
chain arriving_%1$s { type nat hook prerouting priority dstnat + 5;
  %1$s saddr @pods_%1$s dnat %1$s to %1$s daddr map @hosts_%1$s; %6$s }
chain leaving_%1$s { type nat hook postrouting priority srcnat - 5; %7$s }
        %8$s
"""
                .formatted(
                        ip,
                        NftScript.addressKey(v6),
                        elements(hosts.pods().stream().filter(each -> each.isV6() == v6)),
                        elements(hosts.remotePods().stream().filter(each -> each.isV6() == v6)),
                        elements(
                                hosts.remoteGateways().entrySet().stream()
                                        .filter(each -> each.getKey().isV6() == v6)
                                        .map(each -> each.getKey() + " : " + each.getValue())),
                        dnatRules,
                        snatRules,
                        extraChains);
    }

    /**
     * Adds the rules for traffic with other clusters. Pods keep their addresses, because only the
     * first SNAT rule applies to a connection and this chain runs before those of Flannel, Calico
     * and kube-proxy. Edges and other clusters cannot use a NodePort on this node to reach each
     * other with the cloud's source address.
     */
    private static void addOtherClusters(HostNat hosts, boolean v6, StringBuilder chains) {
        var toGateway = new StringBuilder();
        for (var sender : hosts.senders()) {
            if (sender.isV6() == v6) {
                NON_POD_MATCHES.forEach(match ->
                        toGateway.append(
                                "IP daddr @clusters_IP %s snat IP to %s;"
                                        .formatted(match, sender)));
            }
        }
        chains.append(
                """
                set clusters_IP { %s; flags interval; %s }
                chain to_clusters_IP { type nat hook postrouting priority srcnat - 6; %s
                  IP daddr @clusters_IP meta mark & 0x4000 == 0 snat IP to IP saddr;
                  IP saddr @clusters_IP meta mark & 0x4000 == 0 snat IP to IP saddr; }
                chain between_clusters_IP { type filter hook forward priority filter;
                  IP saddr @far_IP IP daddr @clusters_IP ct status dnat drop;
                  IP saddr @clusters_IP IP daddr @far_IP ct status dnat drop;
                  IP saddr @clusters_IP IP daddr @clusters_IP ct status dnat drop; }
                """
                        .formatted(
                                NftScript.addressKey(v6),
                                elements(
                                        hosts.otherClusters().stream()
                                                .filter(each -> each.isV6() == v6)),
                                toGateway)
                        .replace("IP", v6 ? "ip6" : "ip"));
    }

    /**
     * Adds the rules that forward connections from edges to a random API server. The connections
     * are masqueraded, because an API server on another host has no route to the edges. The DNAT
     * chain runs before those of Services and hostPorts, so that no workload can take the port.
     */
    private static void addApiRelay(
            IpAddress gateway,
            SortedMap<IpAddress, Integer> all,
            StringBuilder chains,
            StringBuilder snatRules) {
        var ip = gateway.isV6() ? "ip6" : "ip";
        var servers = all.keySet().stream().filter(each -> each.isV6() == gateway.isV6()).toList();
        chains.append(
                "chain api_relay_%s { type nat hook prerouting priority dstnat - 15; "
                        .formatted(ip));
        for (int i = 0; i < servers.size(); i++) {
            var server = servers.get(i);
            chains.append(
                    "%s saddr @far_%1$s %1$s daddr %s tcp dport %d numgen random mod %d 0 dnat %1$s to %s:%d;"
                            .formatted(
                                    ip,
                                    gateway,
                                    CloudNetwork.API_RELAY_PORT,
                                    servers.size() - i,
                                    server.isV6() ? "[" + server + "]" : server,
                                    all.get(server)));
        }
        chains.append(" }\n");
        snatRules.append(
                "ct status dnat meta l4proto tcp ct original %s daddr %s ct original proto-dst %d masquerade;"
                        .formatted(ip, gateway, CloudNetwork.API_RELAY_PORT));
    }

    private static String elements(Stream<?> all) {
        var listed = all.map(String::valueOf).collect(Collectors.joining(", "));
        return listed.isEmpty() ? "" : "elements = { " + listed + " };";
    }
}
