// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.driver.nft.HostFirewallAllowRule.Packets.ICMP;
import static io.selvedge.driver.nft.HostFirewallAllowRule.Packets.REPLIES;
import static io.selvedge.driver.nft.HostFirewallAllowRule.Packets.TCP;
import static io.selvedge.driver.nft.HostFirewallAllowRule.Packets.UDP;
import static io.selvedge.driver.nft.NftPacketTracer.Hook.FORWARD;
import static io.selvedge.driver.nft.NftPacketTracer.Hook.INPUT;
import static io.selvedge.driver.nft.NftPacketTracer.Hook.OUTPUT;
import static io.selvedge.driver.nft.RequiredTraffic.DNS;
import static io.selvedge.driver.nft.RequiredTraffic.EGRESS;
import static io.selvedge.driver.nft.RequiredTraffic.GOSSIP;
import static io.selvedge.driver.nft.RequiredTraffic.PODS;
import static io.selvedge.driver.nft.RequiredTraffic.PUBLISHED_PORTS;
import static io.selvedge.driver.nft.RequiredTraffic.RELAYED;
import static io.selvedge.driver.nft.RequiredTraffic.REMOTE_PODS;
import static io.selvedge.driver.nft.RequiredTraffic.TUNNELS;

import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.HostFirewallAllowRule;
import io.selvedge.driver.nft.NftBlockedPortRecorder.PodPort;
import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource.ClusterCidr;
import io.selvedge.plan.PacketFilterResource.FabricCidr;
import io.selvedge.plan.PacketFilterResource.LocalPodCidr;
import io.selvedge.plan.PacketFilterResource.RemoteClusterCidr;
import io.selvedge.plan.PeerTunnelPlan;
import io.selvedge.plan.service.DnsFallbackPlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The table of the packets that a node needs its host's firewall to accept. Selvedge's own packet
 * filter still applies to them. It restricts the ports of fabric addresses, and drops forged pod
 * and fabric addresses.
 */
final class RequiredFirewallRuleTable {
  private static final List<Cidr> ANY = List.of();

  /** The addresses that IPv6 neighbour discovery uses besides those of pods. */
  private static final List<Cidr> ON_LINK =
      List.of(Cidr.parse("fe80::/10"), Cidr.parse("ff02::/16"));

  private RequiredFirewallRuleTable() {}

  /**
   * Returns the rules for a plan. Egress and published ports get rules only if they are among the
   * drops, so that a fix for other traffic does not open them.
   */
  static List<HostFirewallAllowRule> of(
      NodeNetworkPlan plan, NodeSettings settings, boolean edge, List<BlockedTraffic> blocked) {
    var own = cidrs(plan, LocalPodCidr.class, LocalPodCidr::cidr);
    var remote = cidrs(plan, RemoteClusterCidr.class, RemoteClusterCidr::cidr);
    var fabric = cidrs(plan, FabricCidr.class, FabricCidr::cidr);
    var pods = clusterCidrs(plan);
    var neighbours = new TreeSet<>(pods);
    if (pods.stream().anyMatch(Cidr::isV6)) {
      neighbours.addAll(ON_LINK);
    }
    if (!edge && !plan.clusterPaths().clusters().isEmpty()) {
      fabric.add(ClusterSetAdmission.CONTROL_RANGE);
    }

    var udp = new TreeSet<>(List.of(Connection.IKE_PORT, Connection.NAT_PORT, settings.stunPort()));
    Stream.ofNullable(settings.lan()).forEach(lan -> udp.add(lan.port()));
    if (IkeWorkerDaemon.areEnabled(plan)) {
      IkeWorkerDaemon.ALL.forEach(worker -> udp.add(worker.port()));
    }
    var remoteUdp = new TreeSet<>(udp);
    var tcp = new TreeSet<>(Set.of(settings.all().getInt("authority.tokens.port")));
    for (var peer : plan.peers().values()) {
      remoteUdp.addAll(peer.remotePorts());
      tcp.add(peer.alternates().tcpPort());
    }
    tcp.remove(0);

    var rules = new ArrayList<HostFirewallAllowRule>();
    var tunnelsIn = new HostFirewallAllowRule(TUNNELS, INPUT, ANY, ANY);
    var tunnelsOut = new HostFirewallAllowRule(TUNNELS, OUTPUT, ANY, ANY);
    var dns = new HostFirewallAllowRule(DNS, INPUT, pods, ANY);
    Collections.addAll(
        rules,
        tunnelsIn.only(REPLIES),
        tunnelsOut.only(REPLIES),
        tunnelsOut.only(UDP, remoteUdp.toArray()),
        new HostFirewallAllowRule(GOSSIP, INPUT, fabric, fabric),
        new HostFirewallAllowRule(GOSSIP, OUTPUT, fabric, fabric),
        new HostFirewallAllowRule(PODS, FORWARD, pods, pods),
        new HostFirewallAllowRule(PODS, INPUT, neighbours, ANY).only(ICMP),
        new HostFirewallAllowRule(PODS, OUTPUT, ANY, neighbours));
    if (!edge
        || plan.withRemoteEdgesAsPeers().peers().values().stream()
            .anyMatch(peer -> peer.kind() != PeerTunnelPlan.PeeringReason.CONNECTOR)) {
      rules.add(tunnelsIn.only(UDP, udp.toArray()));
    }
    var podPorts = new TreeSet<>(Set.of(FabricDnsSettings.PORT));
    if (!edge || settings.dns().fallback() == DnsFallbackPlan.Mode.SITE) {
      podPorts.add(DnsFallbackPlan.PORT);
    }
    rules.add(dns.only(UDP, podPorts.toArray()));
    if (!edge) {
      podPorts.add(CloudPodNetworkSettings.API_RELAY_PORT);
      podPorts.add(settings.all().getInt("metrics.cloud-port"));
      podPorts.remove(0);
      rules.add(tunnelsIn.only(TCP, tcp.toArray()));
      rules.add(new HostFirewallAllowRule(RELAYED, FORWARD, fabric, fabric));
    }
    rules.add(dns.only(TCP, podPorts.toArray()));
    if (!remote.isEmpty() && !settings.disabledChecks().contains(REMOTE_PODS.checkName())) {
      rules.add(new HostFirewallAllowRule(REMOTE_PODS, FORWARD, pods, remote));
      rules.add(new HostFirewallAllowRule(REMOTE_PODS, FORWARD, remote, ANY));
    }
    for (var each : blocked) {
      if (each.traffic() == EGRESS) {
        rules.add(new HostFirewallAllowRule(EGRESS, FORWARD, own, ANY));
        rules.add(new HostFirewallAllowRule(EGRESS, FORWARD, ANY, own).only(REPLIES));
      } else if (each.example() instanceof PodPort port) {
        var published = new HostFirewallAllowRule(PUBLISHED_PORTS, FORWARD, ANY, own);
        rules.add(published.only(port.packets(), port.port()));
        rules.add(new HostFirewallAllowRule(PUBLISHED_PORTS, FORWARD, own, ANY).only(REPLIES));
      }
    }
    return rules;
  }

  /** Returns the prefixes whose packets only Selvedge forwards, and not another CNI plugin. */
  static Set<Cidr> closedPrefixes(NodeNetworkPlan plan, boolean edge) {
    var closed = plan.cni().isEmpty() ? new TreeSet<Cidr>() : clusterCidrs(plan);
    if (!edge) {
      closed.addAll(cidrs(plan, FabricCidr.class, FabricCidr::cidr));
    }
    return closed;
  }

  private static Set<Cidr> clusterCidrs(NodeNetworkPlan plan) {
    var pods = cidrs(plan, ClusterCidr.class, ClusterCidr::cidr);
    pods.removeAll(cidrs(plan, RemoteClusterCidr.class, RemoteClusterCidr::cidr));
    return pods;
  }

  private static <T extends HostNetworkResource> Set<Cidr> cidrs(
      NodeNetworkPlan plan, Class<T> type, Function<T, Cidr> cidr) {
    return new TreeSet<>(plan.resources(type).stream().map(cidr).toList());
  }
}
