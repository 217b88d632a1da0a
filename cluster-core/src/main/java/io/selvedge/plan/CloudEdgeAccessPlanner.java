// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds to a plan the routes, filter rules and NAT that connect edges with all nodes in the cloud.
 * On a node whose pods use another CNI plugin, only traffic to edge prefixes is blocked by default.
 * Traffic within the cloud therefore still works if Selvedge's records are missing.
 *
 * <p>One instance serves one version of the settings and of the node's own grant. It replans only
 * the edges that changed. Not thread-safe.
 */
final class CloudEdgeAccessPlanner {

  static final String RULE = "cloud access is allowed by default";

  private final NodeGrant own;
  private final CloudPodNetworkSettings cloud;
  private final HostNetworkSettings config;
  private final PlanEntryExplanation reason;
  private final FabricViewChangeTracker viewDiff = new FabricViewChangeTracker();
  private final PerNodeMapMerger<String, PlannedHostResource<KernelIpResource>> ip =
      new PerNodeMapMerger<>();
  private final PerNodeMapMerger<String, PlannedHostResource<PacketFilterResource>> filter;
  private final PerNodeMapMerger<IpAddress, IpAddress> edgeGateways = new PerNodeMapMerger<>();
  private final PerNodeMapMerger<Cidr, List<IpAddress>> connectorsByPrefix =
      new PerNodeMapMerger<>();
  private final IncrementalCidrMerger openEdges = new IncrementalCidrMerger();
  private final IncrementalMapUnion<KernelIpResource> allIp = new IncrementalMapUnion<>();
  private final IncrementalMapUnion<PacketFilterResource> allFilter = new IncrementalMapUnion<>();
  private final SortedMap<IpAddress, IpAddress> localGateways;
  private final SortedMap<IpAddress, IpAddress> cloudGateways;
  private final Set<RecordSubjectId> listedConnectors;

  CloudEdgeAccessPlanner(
      TrustedPayload<FabricSettings> settings, NodeGrant own, HostNetworkSettings config) {
    this.own = own;
    this.cloud = settings.payload().cloud();
    this.config = config;
    this.reason = new PlanEntryExplanation(RULE, List.of(settings.record()));
    this.listedConnectors = settings.payload().connectors().keySet();
    this.cloudGateways = PersistentSortedMap.copyOf(cloud.hosts());
    this.localGateways = own.isEdge() ? hostsOf(own) : new TreeMap<>(cloud.hosts());
    localGateways.values().retainAll(own.podCidrs().stream().map(Cidr::gateway).toList());
    this.filter = new PerNodeMapMerger<>(fixedFilter());
  }

  /** Returns the plan with the additions for the view. */
  NodeNetworkPlan addTo(NodeNetworkPlan plan, TrustedFabricView view) {
    if (own.access().denied()) {
      return plan;
    }
    var connectors = own.isConnector() ? List.<NodeGrant>of() : connectors(plan, view);
    if (!own.isEdge()) {
      updateEdges(plan, view);
    }
    return plan.with(
        allIp.of(plan.ip(), ip.union()),
        allFilter.of(plan.filter(), filter.union()),
        own.isEdge() ? planEdge(connectors) : planCloudNode(connectors));
  }

  /** Returns the filter resources that depend on no other node. */
  private Map<String, PlannedHostResource<PacketFilterResource>> fixedFilter() {
    var fixed = new TreeMap<String, PlannedHostResource<PacketFilterResource>>();
    for (var there : config.supported(cloud.pods())) {
      if (own.isEdge()) {
        for (var here : own.podCidrs()) {
          if (here.hasFamilyOf(there)) {
            put(fixed, new AllowedCidrPair(here, there), reason);
            put(fixed, new AllowedCidrPair(there, here), reason);
          }
        }
      } else if (own.isConnector() && cloud.usesForeignCni(own)) {
        put(fixed, new PacketFilterResource.CloudPodCidr(there), reason);
      }
    }
    return fixed;
  }

  private CloudEdgeAccessPlan planEdge(List<NodeGrant> connectors) {
    var remotePods = new TreeSet<>(config.supported(cloud.pods()));
    connectors.forEach(grant -> remotePods.addAll(config.supported(grant.podCidrs())));
    var hosts =
        new NodeAddressNatPlan(
            own.podCidrs(),
            Cidr.merged(remotePods),
            cloudGateways,
            localGateways,
            List.of(),
            NodeAddressNatPlan.ApiServerRelay.NONE,
            new TreeSet<>());
    return new CloudEdgeAccessPlan(List.of(), List.of(), new TreeMap<>(), new TreeMap<>(), hosts);
  }

  private CloudEdgeAccessPlan planCloudNode(List<NodeGrant> connectors) {
    boolean otherCni = cloud.usesForeignCni(own);
    var gateways = otherCni ? cloud.probeAddresses(own) : List.<IpAddress>of();
    return new CloudEdgeAccessPlan(
        gateways,
        otherCni ? probeAddresses(connectors.stream()) : List.of(),
        connectorsByPrefix.union(),
        new TreeMap<>(),
        new NodeAddressNatPlan(
            otherCni ? config.supported(cloud.pods()) : own.podCidrs(),
            openEdges.merged(),
            edgeGateways.union(),
            localGateways,
            gateways,
            apiRelay(),
            new TreeSet<>()));
  }

  private void updateEdges(NodeNetworkPlan plan, TrustedFabricView view) {
    var changes = viewDiff.update(view);
    var before = changes.before();
    if (before != null) {
      // All removals come first, because a prefix may have moved to another edge.
      changes.grants().forEach(node -> openPods(before, node).forEach(openEdges::remove));
    }
    for (var node : changes.grants()) {
      openPods(view, node).forEach(openEdges::add);
      var edge = openEdge(view, node);
      edgeGateways.put(node, edge == null ? Map.of() : hostsOf(edge));
      if (cloud.usesForeignCni(own)) {
        failClosed(node, view.grant(node));
      }
    }
    if (cloud.usesForeignCni(own) && !own.isConnector()) {
      boolean all = listedConnectors.stream().anyMatch(changes.grants()::contains);
      var nodes = new HashSet<>(changes.grants());
      nodes.addAll(all ? view.grants().keySet() : changes.relocated());
      nodes.forEach(node -> connectorsByPrefix.put(node, routesTo(node, plan, view)));
    }
  }

  /** Returns the grant of an edge that allows traffic with the cloud, or else null. */
  private static @Nullable NodeGrant openEdge(TrustedFabricView view, RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    return grant != null && grant.isEdge() && !grant.access().denied() ? grant : null;
  }

  private Set<Cidr> openPods(TrustedFabricView view, RecordSubjectId node) {
    var edge = openEdge(view, node);
    return edge == null ? Set.of() : Cidr.widest(config.supported(edge.podCidrs()));
  }

  private NodeAddressNatPlan.ApiServerRelay apiRelay() {
    var gateways =
        cloud.apiServers().keySet().stream()
            .flatMap(server -> Cidr.gatewayFor(server, own.podCidrs()).stream())
            .distinct()
            .toList();
    return own.isConnector()
        ? new NodeAddressNatPlan.ApiServerRelay(gateways, cloud.apiServers())
        : NodeAddressNatPlan.ApiServerRelay.NONE;
  }

  private void failClosed(RecordSubjectId node, @Nullable TrustedPayload<NodeGrant> edge) {
    var routes = new HashMap<String, PlannedHostResource<KernelIpResource>>();
    var rules = new HashMap<String, PlannedHostResource<PacketFilterResource>>();
    if (edge != null && edge.payload().isEdge()) {
      var closed =
          new PlanEntryExplanation(
              "fail closed: edges are reachable only through a connector", List.of(edge.record()));
      for (var cidr : config.supported(edge.payload().podCidrs())) {
        put(routes, Route.edge(cidr, null), closed);
        if (own.isConnector()) {
          put(rules, new PacketFilterResource.ClusterCidr(cidr), closed);
          if (!edge.payload().access().denied()) {
            put(rules, new PacketFilterResource.CloudReachableEdgeCidr(cidr), reason);
          }
        }
      }
    }
    ip.put(node, routes);
    filter.put(node, rules);
  }

  /**
   * Returns, for each prefix of an edge, the connector addresses in order of preference. The
   * connector through which the edge sends comes first, so that replies take the same path.
   */
  private Map<Cidr, List<IpAddress>> routesTo(
      RecordSubjectId node, NodeNetworkPlan plan, TrustedFabricView view) {
    var routes = new HashMap<Cidr, List<IpAddress>>();
    var edge = openEdge(view, node);
    if (edge != null) {
      var addresses =
          probeAddresses(
              ConnectorRanker.forReaching(node, view).stream()
                  .filter(plan.peers()::containsKey)
                  .map(each -> grant(view, each)));
      config.supported(edge.podCidrs()).forEach(cidr -> routes.put(cidr, addresses));
    }
    return routes;
  }

  private List<IpAddress> probeAddresses(Stream<NodeGrant> grants) {
    return grants.flatMap(connector -> cloud.probeAddresses(connector).stream()).toList();
  }

  /**
   * Returns the grants of the connectors that this node can peer with. Only meaningful on a node
   * that is not a connector.
   */
  private List<NodeGrant> connectors(NodeNetworkPlan plan, TrustedFabricView view) {
    return listedConnectors.stream()
        .flatMap(node ->
            Stream.ofNullable(
                plan.peers().getOrDefault(node, plan.assignment().unassigned().get(node))))
        .filter(peer -> peer.kind() == PeerTunnelPlan.PeeringReason.CONNECTOR)
        .map(peer -> grant(view, peer.peer()))
        .toList();
  }

  private static NodeGrant grant(TrustedFabricView view, RecordSubjectId node) {
    return TunnelEndpointNode.withoutEndpoints(view, node).payload();
  }

  private static SortedMap<IpAddress, IpAddress> hostsOf(NodeGrant edge) {
    var hosts = new TreeMap<IpAddress, IpAddress>();
    for (var address : edge.access().addresses()) {
      Cidr.gatewayFor(address, edge.podCidrs()).ifPresent(gateway -> hosts.put(address, gateway));
    }
    return hosts;
  }

  private static <R extends HostNetworkResource> void put(
      Map<String, PlannedHostResource<R>> all, R resource, PlanEntryExplanation reason) {
    all.putIfAbsent(resource.key(), new PlannedHostResource<>(resource, reason));
  }
}
