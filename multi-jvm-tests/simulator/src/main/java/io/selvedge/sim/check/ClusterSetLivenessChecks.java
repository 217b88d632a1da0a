// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.check;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.dns.zone.LocalDnsZones;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.sim.world.PacketVerdict;
import io.selvedge.sim.world.SimCluster;
import io.selvedge.sim.world.SimGlobalServices;
import io.selvedge.sim.world.SimNode;
import io.selvedge.sim.world.SimulatedFabric;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The conditions that a cluster set must eventually satisfy, compared with the scenario and not
 * with the records. Only running nodes are considered, so the conditions also apply during an
 * outage. Each check returns a description of the first problem, or null if there is none.
 */
public final class ClusterSetLivenessChecks {
  private static final DnsZoneSettings DNS_SETTINGS =
      new DnsZoneSettings(DomainName.parse("cluster.local"), 30, List.of());

  private final SimulatedFabric world;
  private final PacketInvariants packets;

  public ClusterSetLivenessChecks(SimulatedFabric world) {
    this.world = world;
    this.packets = new PacketInvariants(world);
  }

  /**
   * Checks that packets between clusters pass if and only if a shared Community allows them, that
   * no packet between joined clusters is unencrypted, and that no edge can use another's address.
   */
  public @Nullable String checkPackets() {
    var nodes = runningNodes();
    for (var from : nodes) {
      for (var to : nodes) {
        if (from.cluster().equals(to.cluster())) {
          continue;
        }
        var packet = packets.packet(from.number(), to.number());
        var verdict = world.packetTracer().send(from.number(), packet);
        boolean allowed = world.mayConnect(from.number(), to.number());
        if (verdict instanceof PacketVerdict.Delivered != allowed
            || (verdict instanceof PacketVerdict.Leaked
                && from.cluster().isJoined()
                && to.cluster().isJoined())) {
          return "a packet from node %d to node %d is %s, but its result is %s"
              .formatted(from.number(), to.number(), allowed ? "allowed" : "not allowed", verdict);
        }
        for (var edge : nodes) {
          if (!edge.equals(from)
              && !world.scenario().isConnector(edge.number())
              && world.packetTracer().sendUnfiltered(edge.number(), packet)
                  instanceof PacketVerdict.Delivered) {
            return "node %d reaches node %d with the address of node %d"
                .formatted(edge.number(), to.number(), from.number());
          }
        }
      }
    }
    return null;
  }

  /**
   * Checks that on every node, the names in {@code global} lead to exactly the nearest running pods
   * that the node may reach, the names in {@code clusterset.local} lead to all of those pods, and
   * the ClusterIP names resolve to a ClusterIP.
   */
  public @Nullable String checkGlobalNames() {
    for (var node : runningNodes()) {
      var byDistance = podsByDistance(node);
      if (byDistance.isEmpty()) {
        continue;
      }
      var all = new TreeSet<IpAddress>();
      byDistance.values().forEach(all::addAll);
      var problem = checkNames(node, "global", byDistance.firstEntry().getValue());
      problem = problem != null ? problem : checkNames(node, "clusterset.local", all);
      if (problem != null) {
        return problem;
      }
    }
    return null;
  }

  private static @Nullable String checkNames(
      SimNode node, String zone, SortedSet<IpAddress> expected) {
    var pods = resolve(node, SimGlobalServices.HEADLESS_SERVICE, zone);
    var clusterIps = resolve(node, SimGlobalServices.CLUSTER_IP_SERVICE, zone);
    var backends =
        clusterIps.stream()
            .map(address ->
                new ServiceFrontend.MatchKey(
                    ServiceFrontend.Kind.CLUSTER_IP,
                    address,
                    ServiceFrontend.Protocol.TCP,
                    SimGlobalServices.PORT))
            .flatMap(key -> node.host().services().backends(key).stream())
            .map(ServiceFrontend.Backend::address)
            .collect(Collectors.toCollection(TreeSet::new));
    return pods.equals(expected) && backends.equals(expected)
        ? null
        : "node %d should use %s in %s, but the headless name resolves to %s, and the ClusterIP name to %s with the backends %s"
            .formatted(node.number(), expected, zone, pods, clusterIps, backends);
  }

  private SortedMap<Integer, SortedSet<IpAddress>> podsByDistance(SimNode client) {
    var byDistance = new TreeMap<Integer, SortedSet<IpAddress>>();
    for (var node : runningNodes()) {
      var address = node.cluster().services().address(node.number());
      if (address != null
          && (node.equals(client) || world.mayConnect(client.number(), node.number()))) {
        byDistance
            .computeIfAbsent(distance(client.cluster(), node.cluster()), _ -> new TreeSet<>())
            .add(client.cluster().addressOf(node.cluster(), address));
      }
    }
    return byDistance;
  }

  private static int distance(SimCluster one, SimCluster other) {
    if (one.equals(other)) {
      return 0;
    }
    if (one.zone().equals(other.zone())) {
      return 1;
    }
    return one.region().equals(other.region()) ? 2 : 3;
  }

  private static SortedSet<IpAddress> resolve(SimNode node, String service, String zone) {
    var facts = Objects.requireNonNull(node.process()).dnsSnapshot();
    var name =
        DomainName.parse("%s.%s.svc.%s".formatted(service, SimGlobalServices.NAMESPACE, zone));
    var answer =
        facts == null
            ? null
            : new LocalDnsZones(DNS_SETTINGS, facts).answer(new DnsQuestion(name, DnsType.A));
    var addresses = new TreeSet<IpAddress>();
    if (answer != null) {
      answer.sections().answers().forEach(record -> addresses.add(new IpAddress(record.rdata())));
    }
    return addresses;
  }

  private List<SimNode> runningNodes() {
    return world.declaredNodes().stream().filter(SimNode::isRunning).toList();
  }
}
