// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.model.Cidr;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts pod traffic that leaks onto the lab's underlay network unencrypted, using nftables
 * counters. A packet is counted if it is addressed to a cluster, service or fabric CIDR outside
 * ESP, which must never happen.
 *
 * <p>The counters are on the WAN router, on both sides of each site gateway and on each LAN bridge.
 * They are installed before any node starts, and each is verified with a test packet.
 */
public final class ClearTextCounters {
  private final LabPaths paths;
  private final LabTopology topology;
  private final List<Cidr> protectedCidrs;

  ClearTextCounters(LabPaths paths, LabTopology topology, Collection<Cidr> protectedCidrs) {
    this.paths = paths;
    this.topology = topology;
    this.protectedCidrs = List.copyOf(protectedCidrs);
  }

  /** Installs the counters, verifies each with a test packet, and resets them to zero. */
  void install() {
    routers().forEach(name -> paths.netns(name).nft(script(name)));
    var unverified = sendTestPackets();
    if (!unverified.isEmpty()) {
      throw new LabException(
          ("the clear-text counters %s did not count a test packet; run"
                  + " 'nft list ruleset' in their network namespaces to inspect"
                  + " them")
              .formatted(unverified));
    }
    routers().forEach(name -> paths.netns(name).runOrThrow("nft", "reset", "counters"));
  }

  /**
   * Returns the number of clear-text packets seen since the lab started, keyed by namespace and
   * counter name, for example {@code box-plant-a from-lan}.
   */
  public SortedMap<String, Long> read() {
    var all = new TreeMap<String, Long>();
    for (var name : routers()) {
      var text = paths.netns(name).runOrThrow("nft", "-j", "list", "counters");
      var found = counters(text);
      for (var counter : expectedCounters(name)) {
        var packets = found.get(counter);
        if (packets == null) {
          throw new LabException(
              ("the clear-text counter '%s' in namespace %s is" + " missing; recreate the lab")
                  .formatted(counter, name));
        }
        all.put(name + " " + counter, packets);
      }
    }
    return all;
  }

  public static long total(SortedMap<String, Long> packets) {
    return packets.values().stream().mapToLong(Long::longValue).sum();
  }

  private List<String> routers() {
    var names = new ArrayList<>(List.of(LabTopology.WAN));
    topology.sites().forEach(site -> names.add(site.gatewayName()));
    return names;
  }

  private List<String> expectedCounters(String router) {
    if (topology.sites().stream()
        .anyMatch(site -> site.gatewayName().equals(router) && site.natType() == NatType.DOUBLE)) {
      return List.of("frames", "from-lan"); // With double NAT, the outer NAT drops test
      // packets from the WAN before they reach the
      // gateway. The gateway's from-wan counter
      // therefore cannot be verified and is omitted.
    }
    return router.equals(LabTopology.WAN)
        ? List.of("router")
        : List.of("frames", "from-lan", "from-wan");
  }

  String script(String router) {
    if (router.equals(LabTopology.WAN)) {
      return "table inet watch {\n\tcounter router { }\n" + chain("", "router") + "}\n";
    }
    return "table inet watch {\n\tcounter from-lan { }\n\tcounter from-wan { }\n"
        + chain("iifname \"lan\" ", "from-lan", "iifname \"wan\" ", "from-wan")
        + dropRouterReplies()
        + "}\ntable bridge watch {\n\tcounter frames { }\n"
        + chain("", "frames")
        + "}\n";
  }

  /**
   * Returns a chain that keeps the ICMP replies of the lab's own routers from the WAN counter.
   *
   * <p>Directly after {@code nft flush ruleset}, a node does not masquerade what its probe pod
   * sends to the Internet. The routers then address their errors to that pod, although no node sent
   * anything to a pod. The chain hides no leak, because the gateway has already counted every
   * packet that arrived with a protected destination.
   */
  private String dropRouterReplies() {
    var text = new StringBuilder("\tchain replies {\n\t\ttype filter hook ");
    text.append("postrouting priority 0; policy accept;\n");
    for (var cidr : protectedCidrs) {
      text.append("\t\tiifname != \"lan\" oifname \"wan\" meta l4proto { icmp, ipv6-icmp }")
          .append(" %s daddr %s drop\n".formatted(cidr.isV6() ? "ip6" : "ip", cidr));
    }
    return text.append("\t}\n").toString();
  }

  private String chain(String... matchesAndCounters) {
    var text = new StringBuilder("\tchain seen {\n\t\ttype filter hook ");
    text.append("prerouting priority -450; policy accept;\n");
    for (int i = 0; i < matchesAndCounters.length; i += 2) {
      for (var cidr : protectedCidrs) {
        text.append(
            "\t\t%s%s daddr %s counter name \"%s\"\n"
                .formatted(
                    matchesAndCounters[i],
                    cidr.isV6() ? "ip6" : "ip",
                    cidr,
                    matchesAndCounters[i + 1]));
      }
    }
    return text.append("\t}\n").toString();
  }

  /**
   * Tests the clear-text counters by sending unencrypted pings to each IPv4 cluster, service and
   * fabric CIDR, both from each LAN and from the WAN router. Returns the names of the counters that
   * missed some of these pings.
   */
  private List<String> sendTestPackets() {
    var v4 = protectedCidrs.stream().filter(cidr -> !cidr.isV6()).toList();
    var pings = new ArrayList<List<String>>();
    var routes = new ArrayList<String>();
    var wan = paths.netns(LabTopology.WAN);
    for (var site : topology.sites()) {
      var node = paths.netns(topology.nodesOf(site.name()).getFirst().name());
      for (var cidr : v4) {
        var target = cidr.address(9L + topology.sites().indexOf(site));
        pings.add(node.command(ping(target.toString())));
        routes.add("%s via %s".formatted(target, topology.gatewayWanAddress(site)));
        pings.add(wan.command(ping(target.toString())));
      }
    }
    // The WAN router has no route to these addresses, so add temporary routes through the site
    // uplinks.
    wan.ip(routes.stream().map(route -> "route add " + route).toList());
    try (var all = java.util.concurrent.Executors.newVirtualThreadPerTaskExecutor()) {
      pings.forEach(ping -> all.execute(() -> ProcessRunner.run(ping, "")));
    }
    wan.ip(routes.stream().map(route -> "route del " + route).toList());
    return read().entrySet().stream()
        .filter(counter -> counter.getValue() < v4.size())
        .map(Map.Entry::getKey)
        .toList();
  }

  private static List<String> ping(String address) {
    return List.of("ping", "-n", "-c", "1", "-W", "0.2", "-t", "2", address);
  }

  private static Map<String, Long> counters(String json) {
    var packets = new TreeMap<String, Long>();
    try {
      var lines = JSON.std.mapFrom(json).get("nftables");
      if (lines instanceof List<?> entries) {
        for (var entry : entries) {
          if (entry instanceof Map<?, ?> line
              && line.get("counter") instanceof Map<?, ?> counter
              && counter.get("packets") instanceof Number count) {
            packets.put(String.valueOf(counter.get("name")), count.longValue());
          }
        }
      }
    } catch (IOException e) {
      throw new LabException("failed to parse the JSON output of nft: " + e.getMessage(), e);
    }
    return packets;
  }
}
