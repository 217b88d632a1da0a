// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.KernelIpResource.Rule;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes and routes of the host's own (underlay) network. A host prefix can overlap a fabric
 * prefix, for example a factory LAN in 10.0.0.0/8 or an uplink behind carrier-grade NAT. The host's
 * network then takes precedence, because the node cannot work without its underlay.
 *
 * @param routers the next hop of each non-default route, such as the routes of another CNI plugin
 */
public record UnderlayPrefixesAndRoutes(SortedSet<Cidr> prefixes, SortedMap<Cidr, Router> routers) {
  public static final UnderlayPrefixesAndRoutes UNKNOWN =
      new UnderlayPrefixesAndRoutes(new TreeSet<>(), new TreeMap<>());

  public UnderlayPrefixesAndRoutes {
    prefixes = ImmutableCopies.sortedSet(prefixes);
    routers = ImmutableCopies.sortedMap(routers);
  }

  /** The next hop of a route on the host. */
  public record Router(IpAddress address, String device) {}

  /**
   * Returns the plan of a cloud agent with its edge routes resolved. Each edge prefix is routed to
   * the next hop that the host uses to reach a connector's pods.
   *
   * @param unresponsive the connector addresses that have stopped answering probes and must not be
   *     used
   */
  public NodeNetworkPlan withEdgeRoutes(NodeNetworkPlan plan, Set<IpAddress> unresponsive) {
    var cloud = plan.cloud();
    if (cloud.connectorAddresses().isEmpty()) {
      return plan;
    }
    var ip = new TreeMap<String, @Nullable PlannedHostResource<KernelIpResource>>();
    var hops = new HashMap<IpAddress, KernelIpResource.NextHop>();
    for (var connector : cloud.connectorAddresses()) {
      var hop = unresponsive.contains(connector) ? null : hop(connector, cloud.gateways());
      if (hop != null) {
        hops.put(connector, hop);
      }
    }
    var connectorsByPrefix = new TreeMap<>(cloud.connectorsByPrefix());
    connectorsByPrefix.putAll(cloud.connectorsByRemotePrefix());
    connectorsByPrefix.forEach((to, connectors) ->
        connectors.stream()
            .filter(connector -> connector.hasFamilyOf(to) && hops.containsKey(connector))
            .findFirst()
            .ifPresent(connector -> {
              var route = Route.edge(to, hops.get(connector));
              var reason =
                  new PlanEntryExplanation(
                      "follows the cloud's route to the connector address " + connector, List.of());
              ip.put(Route.edge(to, null).key(), null);
              ip.put(route.key(), new PlannedHostResource<>(route, reason));
            }));

    return plan.with(plan.ip().withAll(ip), plan.filter(), cloud);
  }

  private KernelIpResource.@Nullable NextHop hop(IpAddress to, List<IpAddress> gateways) {
    var source = gateways.stream().filter(to::hasFamilyOf).findFirst();
    for (int length = to.bits(); length > 0 && source.isPresent(); length--) {
      var router = routers.get(Cidr.of(to, length));
      if (router != null) {
        return new KernelIpResource.NextHop(router.address(), router.device(), source.get());
      }
    }
    return null;
  }

  /** Returns whether the address is in a local prefix or is reached by a non-default route. */
  boolean hasSpecificRoute(IpAddress address) {
    return Stream.concat(prefixes.stream(), routers.keySet().stream())
        .anyMatch(prefix -> prefix.contains(address));
  }

  /**
   * Returns each host prefix that overlaps a prefix of the fabric or of another cluster, mapped to
   * that prefix.
   */
  public SortedMap<Cidr, Cidr> overlaps(TrustedFabricView view) {
    var overlaps = new TreeMap<Cidr, Cidr>();
    var settings = view.fabricSettings();
    if (settings != null) {
      var fabric = new ArrayList<>(settings.clusterCidrs());
      fabric.addAll(settings.serviceCidrs());
      fabric.add(settings.fabricCidr());
      if (view.clusterSet().failsClosed()) {
        fabric.addAll(view.clusterSet().remoteCidrs());
        fabric.add(ClusterSetAdmission.CONTROL_RANGE);
      }
      for (var prefix : prefixes) {
        fabric.stream()
            .filter(prefix::overlaps)
            .findFirst()
            .ifPresent(other -> overlaps.put(prefix, other));
      }
    }
    return overlaps;
  }

  /**
   * Returns the plan with exceptions that keep the host's own network reachable where it overlaps
   * the fabric. Returns the same plan if nothing overlaps.
   */
  public NodeNetworkPlan withOverlapExceptions(NodeNetworkPlan plan, TrustedFabricView view) {
    var overlaps = overlaps(view);
    if (overlaps.isEmpty()) {
      return plan;
    }
    var ip = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
    var filter = new TreeMap<String, PlannedHostResource<PacketFilterResource>>();
    var senders = new ArrayList<>(List.of("lo"));
    plan.resources(KernelIpResource.PodBridge.class).forEach(each -> senders.add(each.name()));
    overlaps.forEach((prefix, other) -> {
      var reason = new PlanEntryExplanation("the host's own network overlaps " + other, List.of());
      senders.forEach(device -> {
        var rule = Rule.toMain(prefix, device, HostNetworkSettings.UNDERLAY_PRIORITY);
        ip.put(rule.key(), new PlannedHostResource<>(rule, reason));
      });
      var host = new PacketFilterResource.OverlappingUnderlayPrefix(prefix);
      filter.put(host.key(), new PlannedHostResource<>(host, reason));
      if (!view.usesAddressesIn(prefix) && !hasRemotePeers(prefix, plan, view)) {
        var lan = new PacketFilterResource.UnallocatedLanOverlap(prefix);
        filter.put(lan.key(), new PlannedHostResource<>(lan, reason));
      }
    });
    return plan.with(plan.ip().withAll(ip), plan.filter().withAll(filter), plan.cloud());
  }

  /** Returns whether this node passes traffic to pods of another cluster within the prefix. */
  private static boolean hasRemotePeers(Cidr prefix, NodeNetworkPlan plan, TrustedFabricView view) {
    var remote = view.clusterSet().remoteCidrs().stream().filter(prefix::overlaps).toList();
    return !remote.isEmpty()
        && Stream.concat(
                plan.resources(PacketFilterResource.AllowedCidrPair.class).stream()
                    .map(PacketFilterResource.AllowedCidrPair::destination),
                plan.resources(PacketFilterResource.CommunityCidr.class).stream()
                    .map(PacketFilterResource.CommunityCidr::cidr))
            .anyMatch(to -> to.overlaps(prefix) && to.overlapsAny(remote));
  }
}
