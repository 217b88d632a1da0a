// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Translates the lab's simulated network partitions (cuts) into nftables drop rules, with one
 * script for the WAN router and one for each site gateway. Each script replaces the previous drop
 * rules in its namespace. The translation has no side effects and does not depend on the order of
 * the cuts.
 *
 * <p>A node is isolated at its port on the LAN bridge, and a site at its uplink on the WAN router.
 * Traffic between two nodes on one LAN is dropped by the bridge. Traffic between nodes of different
 * sites is dropped by their gateways, before NAT is applied. All nodes behind a remote NAT share
 * one address. If both nodes are behind NAT, each node is therefore disconnected from the other
 * node's entire site.
 *
 * @param scripts the scripts, keyed by namespace name: {@code wan} or {@code box-SITE}
 */
record NetworkPartitionRules(SortedMap<String, String> scripts) {
  NetworkPartitionRules {
    scripts = Collections.unmodifiableSortedMap(new TreeMap<>(scripts));
  }

  static NetworkPartitionRules of(LabTopology topology, Collection<NetworkPartition> cuts) {
    var rules = new Rules(topology);
    new TreeSet<>(cuts).forEach(rules::add);
    return rules.build();
  }

  /**
   * Checks that a cut refers only to nodes and sites of the topology.
   *
   * @throws LabException if a name is unknown; the message lists the valid names
   */
  static void check(LabTopology topology, NetworkPartition cut) {
    requireKnown(topology, cut.a());
    if (cut.b() != null) {
      requireKnown(topology, cut.b());
    }
  }

  static void requireKnown(LabTopology topology, String name) {
    if (!topology.hasNode(name) && !topology.hasSite(name)) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "node or site '%s' not found; nodes: %s, sites: %s"
              .formatted(
                  name,
                  topology.nodeNames(),
                  topology.sites().stream().map(LabTopology.Site::name).toList()));
    }
  }

  /** Collects the nftables drop rules for network cuts, grouped by chain and namespace. */
  private static final class Rules {
    private final LabTopology topology;
    private final SortedMap<String, SortedSet<String>> inetPre = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> inetPost = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> inetForward = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> bridgePre = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> bridgePost = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> bridgeForward = new TreeMap<>();

    Rules(LabTopology topology) {
      this.topology = topology;
    }

    void add(NetworkPartition cut) {
      check(topology, cut);
      var b = cut.b();
      if (b == null) {
        if (topology.hasNode(cut.a())) {
          isolate(topology.node(cut.a()));
        } else {
          isolate(topology.site(cut.a()));
        }
      } else if (!topology.hasNode(cut.a()) && !topology.hasNode(b)) {
        separate(topology.site(cut.a()), topology.site(b));
      } else {
        for (var one : nodes(cut.a())) {
          nodes(b).stream().filter(two -> !two.equals(one)).forEach(two -> separate(one, two));
        }
      }
    }

    private Collection<LabTopology.Node> nodes(String name) {
      return topology.hasNode(name)
          ? java.util.List.of(topology.node(name))
          : topology.nodesOf(name);
    }

    private void isolate(LabTopology.Node node) {
      var gateway = topology.siteOf(node).gatewayName();
      var port = topology.port(node);
      put(bridgePre, gateway, "iifname \"%s\" drop".formatted(port));
      put(bridgePost, gateway, "oifname \"%s\" drop".formatted(port));
    }

    private void isolate(LabTopology.Site site) {
      var uplink = topology.wanInterface(site);
      put(inetPre, LabTopology.WAN, "iifname \"%s\" drop".formatted(uplink));
      put(inetPost, LabTopology.WAN, "oifname \"%s\" drop".formatted(uplink));
    }

    private void separate(LabTopology.Site one, LabTopology.Site two) {
      var a = topology.wanInterface(one);
      var b = topology.wanInterface(two);
      put(inetForward, LabTopology.WAN, "iifname \"%s\" oifname \"%s\" drop".formatted(a, b));
      put(inetForward, LabTopology.WAN, "iifname \"%s\" oifname \"%s\" drop".formatted(b, a));
    }

    private void separate(LabTopology.Node one, LabTopology.Node two) {
      var siteOne = topology.siteOf(one);
      var siteTwo = topology.siteOf(two);
      if (siteOne.equals(siteTwo)) {
        var a = topology.port(one);
        var b = topology.port(two);
        var rule = "iifname \"%s\" oifname \"%s\" drop";
        put(bridgeForward, siteOne.gatewayName(), rule.formatted(a, b));
        put(bridgeForward, siteOne.gatewayName(), rule.formatted(b, a));
        return;
      }
      // If only one node is behind NAT, add the rules only on that node's gateway. The other
      // gateway sees the site's shared public address and would block all nodes of that site.
      if (siteOne.nat() || !siteTwo.nat()) {
        dropBothDirections(siteOne.gatewayName(), one.address(), externalAddress(two));
      }
      if (siteTwo.nat() || !siteOne.nat()) {
        dropBothDirections(siteTwo.gatewayName(), two.address(), externalAddress(one));
      }
    }

    private void dropBothDirections(String gateway, IpAddress local, IpAddress peer) {
      put(inetForward, gateway, "ip saddr %s ip daddr %s drop".formatted(local, peer));
      put(inetForward, gateway, "ip saddr %s ip daddr %s drop".formatted(peer, local));
    }

    private IpAddress externalAddress(LabTopology.Node node) {
      var site = topology.siteOf(node);
      return site.nat() ? topology.gatewayWanAddress(site) : node.address();
    }

    private static void put(SortedMap<String, SortedSet<String>> chain, String ns, String rule) {
      chain.computeIfAbsent(ns, _ -> new TreeSet<>()).add(rule);
    }

    NetworkPartitionRules build() {
      var scripts = new TreeMap<String, String>();
      scripts.put(LabTopology.WAN, script(LabTopology.WAN));
      topology.sites().forEach(site -> scripts.put(site.gatewayName(), script(site.gatewayName())));
      return new NetworkPartitionRules(scripts);
    }

    private String script(String ns) {
      return table("inet", ns, inetPre, inetForward, inetPost)
          + table("bridge", ns, bridgePre, bridgeForward, bridgePost);
    }

    private static String table(
        String family,
        String ns,
        SortedMap<String, SortedSet<String>> pre,
        SortedMap<String, SortedSet<String>> forward,
        SortedMap<String, SortedSet<String>> post) {
      return """
      table %1$s cut
      delete table %1$s cut
      table %1$s cut {
      %2$s%3$s%4$s}
      """
          .formatted(
              family,
              chain("prerouting", pre.get(ns)),
              chain("forward", forward.get(ns)),
              chain("postrouting", post.get(ns)));
    }

    private static String chain(
        String hook, @org.jspecify.annotations.Nullable SortedSet<String> rules) {
      if (rules == null) {
        return "";
      }
      var text = new StringBuilder();
      text.append("\tchain ").append(hook).append(" {\n\t\ttype filter hook ").append(hook);
      text.append(" priority -150; policy accept;\n");
      rules.forEach(rule -> text.append("\t\t").append(rule).append('\n'));
      return text.append("\t}\n").toString();
    }
  }
}
