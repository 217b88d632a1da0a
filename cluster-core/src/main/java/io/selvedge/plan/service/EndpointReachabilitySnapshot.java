// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedSet;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ServiceSpec.EndpointFlag;
import io.selvedge.model.ServiceSpec.TopologyLevel;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the reachability, link quality and topology of Service endpoints, as
 * seen from one node.
 */
public final class EndpointReachabilitySnapshot {
  private final TrustedFabricView view;
  private final NodeNetworkPlan plan;
  private final NodeGrant own;

  /** The node from whose location endpoints are judged. Only a DNS fallback uses another node. */
  private final NodeGrant client;

  private final ServiceProxyNodeConfig baseConfig;
  private final Map<RecordSubjectId, FlapDampedLinkState> links;
  private final PersistentSortedSet<Cidr> reachablePrefixes;
  private final @Nullable RecordSubjectId connector;
  private final ReachableRemoteEndpoints remote;

  private EndpointReachabilitySnapshot(
      TrustedFabricView view,
      NodeNetworkPlan plan,
      NodeGrant own,
      NodeGrant client,
      ServiceProxyNodeConfig baseConfig,
      Map<RecordSubjectId, FlapDampedLinkState> links,
      PersistentSortedSet<Cidr> reachablePrefixes,
      TrustedServiceExports exports) {
    this.view = view;
    this.remote = new ReachableRemoteEndpoints(view, plan, own, links, exports);
    this.plan = plan;
    this.own = own;
    this.client = client;
    this.baseConfig = baseConfig;
    this.links = Map.copyOf(links);
    this.reachablePrefixes = reachablePrefixes;
    this.connector =
        own.isConnector()
            ? null
            : ConnectorRanker.forReaching(plan.self(), view).stream()
                .filter(each -> plan.peers().containsKey(each))
                .findFirst()
                .orElse(null);
  }

  /** The ways in which packets can reach an endpoint. */
  public enum Reachability {
    LOCAL,
    TUNNEL,
    /** The endpoint is outside the fabric, so packets reach it unencrypted over the underlay. */
    UNDERLAY,
    /** The packet filter allows no traffic to the endpoint. */
    NONE
  }

  /**
   * The route to an endpoint.
   *
   * @param to the destination address for packets; for a host that is reached through a tunnel, the
   *     gateway address of its pod CIDR
   */
  record Route(Reachability reach, IpAddress to, FlapDampedLinkState link) {}

  /**
   * Returns the snapshot for a view and plan, or null if Selvedge does not proxy Services on this
   * node.
   *
   * @param plan the plan that is applied to the host
   * @param previous the previous snapshot, whose derived data is updated with the difference
   *     between the plans; may be null
   */
  @SuppressWarnings("ReferenceEquality") // the same plan object has the same filter
  public static @Nullable EndpointReachabilitySnapshot of(
      TrustedFabricView view,
      NodeNetworkPlan plan,
      Map<RecordSubjectId, FlapDampedLinkState> links,
      @Nullable EndpointReachabilitySnapshot previous) {
    var grant = view.nodeGrant(plan.self());
    var baseConfig =
        previous != null && previous.plan == plan
            ? previous.baseConfig
            : ServiceProxyNodeConfig.of(plan);
    if (grant == null || baseConfig == null) {
      return null;
    }
    return new EndpointReachabilitySnapshot(
        view,
        plan,
        grant,
        grant,
        baseConfig,
        links,
        reachablePrefixes(plan, baseConfig, previous),
        TrustedServiceExports.NONE);
  }

  /** Returns a snapshot that includes the Services that other clusters export. */
  public EndpointReachabilitySnapshot withExports(TrustedServiceExports exports) {
    return exports.isEmpty() ? this : with(exports, null);
  }

  /**
   * Returns a snapshot with these exports for the pods of a node, or of this node if it is null.
   */
  EndpointReachabilitySnapshot with(TrustedServiceExports exports, @Nullable NodeGrant other) {
    return new EndpointReachabilitySnapshot(
        view,
        plan,
        own,
        other == null ? own : other,
        baseConfig,
        links,
        reachablePrefixes,
        exports);
  }

  public ImportedServices imports() {
    return remote.imports();
  }

  /** Returns the imported Services whose endpoints may differ from an earlier snapshot. */
  Set<String> changedImportsSince(EndpointReachabilitySnapshot before) {
    return remote.changedSince(before.remote);
  }

  /**
   * Returns the snapshot for answering DNS queries. Unlike {@link #of}, it also exists on nodes
   * where another proxy, such as kube-proxy, handles Services.
   */
  static @Nullable EndpointReachabilitySnapshot forDns(
      TrustedFabricView view,
      NodeNetworkPlan plan,
      Map<RecordSubjectId, FlapDampedLinkState> links,
      @Nullable EndpointReachabilitySnapshot previous) {
    var grant = view.nodeGrant(plan.self());
    return grant == null || !plan.cni().isEmpty()
        ? of(view, plan, links, previous)
        : new EndpointReachabilitySnapshot(
            view,
            plan,
            grant,
            grant,
            ServiceProxyNodeConfig.OTHER_CNI,
            links,
            PersistentSortedSet.empty(),
            TrustedServiceExports.NONE);
  }

  /** Returns the prefixes that the packet filter allows local pods to reach. */
  private static PersistentSortedSet<Cidr> reachablePrefixes(
      NodeNetworkPlan plan,
      ServiceProxyNodeConfig baseConfig,
      @Nullable EndpointReachabilitySnapshot previous) {
    if (previous != null && previous.baseConfig.pods().equals(baseConfig.pods())) {
      var prefixes = previous.reachablePrefixes;
      var before = previous.plan.filter();
      for (var key : plan.filter().changedKeys(before)) {
        var planned = plan.filter().getOrDefault(key, before.get(key));
        if (planned != null
            && planned.resource() instanceof PacketFilterResource.AllowedCidrPair(var from, var to)
            && baseConfig.pods().contains(from)) {
          prefixes = prefixes.with(to, isAllowed(baseConfig.pods(), to, plan));
        }
      }
      return prefixes;
    }
    var reachablePrefixes = new TreeSet<Cidr>();
    for (var pods : baseConfig.pods()) {
      PacketFilterResource.AllowedCidrPair.from(pods, plan.filter())
          .forEach(pair -> reachablePrefixes.add(pair.destination()));
    }
    return PersistentSortedSet.copyOf(reachablePrefixes);
  }

  private static boolean isAllowed(Set<Cidr> pods, Cidr to, NodeNetworkPlan plan) {
    return pods.stream()
        .filter(to::hasFamilyOf)
        .map(from -> new PacketFilterResource.AllowedCidrPair(from, to).key())
        .anyMatch(plan.filter()::containsKey);
  }

  public ServiceProxyNodeConfig baseConfig() {
    return baseConfig;
  }

  TrustedFabricView view() {
    return view;
  }

  RecordSubjectId self() {
    return plan.self();
  }

  NodeGrant own() {
    return own;
  }

  @Nullable NodeGrant grant(@Nullable RecordSubjectId node) {
    return view.nodeGrant(node);
  }

  boolean isOwnPod(IpAddress address) {
    return anyContains(baseConfig.pods(), address);
  }

  /** Returns whether the address is the gateway of one of the node's pod CIDRs. */
  boolean isGatewayOf(@Nullable RecordSubjectId node, IpAddress address) {
    var grant = grant(node);
    return grant != null && address.equals(Cidr.gatewayFor(address, grant.podCidrs()).orElse(null));
  }

  /** Returns whether this node knows first-hand if the given node can be reached. */
  boolean isProbed(@Nullable RecordSubjectId node) {
    return node != null && (node.equals(self()) || plan.peers().containsKey(node));
  }

  /**
   * Returns whether a node that Kubernetes has lost contact with may still run a pod at this
   * address. A probed node must respond. Any other node must be an edge that the packet filter
   * allows, because a cloud node without contact to Kubernetes has usually failed.
   */
  boolean mayBeRunning(@Nullable RecordSubjectId node, IpAddress address) {
    if (self().equals(node)) {
      return true;
    }
    var grant = grant(node);
    return grant != null
        && link(node).state() != FlapDampedLinkState.State.DOWN
        && (isProbed(node)
            || (grant.isEdge()
                && !plan.assignment().unassigned().containsKey(node)
                && route(node, address).reach() == Reachability.TUNNEL));
  }

  /**
   * Returns the route to an endpoint. Tunnels do not lead to devices on a node's LAN, so only the
   * nodes of the same site reach such a device, through the LAN. If its node has left the fabric,
   * its site is unknown, and no node uses it.
   */
  Route route(ServiceEndpointCandidate endpoint) {
    var node = endpoint.pod().node();
    var address = endpoint.address();
    var exporter = endpoint.exporter();
    if (exporter != null && exporter.isRemote()) {
      return remote.route(exporter.cluster(), address);
    }
    if (!endpoint.pod().attributes().has(EndpointFlag.LAN_DEVICE)) {
      return route(node, address);
    }
    return shares(TopologyLevel.SITE, node, "")
        ? route(self().equals(node) ? node : null, address)
        : new Route(Reachability.NONE, address, FlapDampedLinkState.STABLE);
  }

  Route route(@Nullable RecordSubjectId node, IpAddress address) {
    if (isOwnPod(address)) {
      return new Route(Reachability.LOCAL, address, FlapDampedLinkState.STABLE);
    }
    if (isReachable(address) || baseConfig.pods().isEmpty()) {
      return new Route(
          Reachability.TUNNEL,
          address,
          link(node != null ? node : view.podCidrOwner(address.asCidr())));
    }
    if (isOverlayAddress(address) || !address.isRoutable()) {
      return new Route(Reachability.NONE, address, FlapDampedLinkState.STABLE);
    }
    if (self().equals(node)) {
      return new Route(Reachability.LOCAL, address, FlapDampedLinkState.STABLE);
    }
    var gateway = gateway(node, address);
    // Never contact a remote node's address outside a tunnel: an unrelated host on the local
    // LAN could have the same address.
    return gateway == null
        ? new Route(
            node == null ? Reachability.UNDERLAY : Reachability.NONE,
            address,
            FlapDampedLinkState.STABLE)
        : new Route(Reachability.TUNNEL, gateway, link(node));
  }

  /**
   * Returns whether an endpoint is a device or in an edge's host network. At another site, its
   * address may belong to an unrelated host.
   */
  boolean isOnLan(ServiceEndpointCandidate endpoint) {
    var grant = grant(endpoint.pod().node());
    return endpoint.pod().attributes().has(EndpointFlag.LAN_DEVICE)
        || (grant != null && grant.isEdge() && !isOverlayAddress(endpoint.address()));
  }

  /**
   * Returns the address at which other sites and clusters reach an endpoint of this cluster, or
   * null if they cannot. For a host-network endpoint, this is the gateway address of its node.
   */
  public @Nullable IpAddress addressInTunnels(ServiceEndpointCandidate endpoint) {
    var address = endpoint.address();
    var grant = grant(endpoint.pod().node());
    var settings = view.fabricSettings();
    if (settings == null || anyContains(settings.clusterCidrs(), address)) {
      return address;
    }
    return grant == null
            || endpoint.pod().attributes().has(EndpointFlag.LAN_DEVICE)
            || isOverlayAddress(address)
            || !address.isRoutable()
            || settings.cloud().usesForeignCni(grant)
        ? null
        : Cidr.gatewayFor(address, grant.podCidrs()).orElse(null);
  }

  /**
   * Returns the gateway address at which a host is reachable through a tunnel, or null if there is
   * none.
   */
  private @Nullable IpAddress gateway(@Nullable RecordSubjectId node, IpAddress host) {
    var grant = grant(node);
    var settings = view.fabricSettings();
    var gateway =
        grant == null || settings == null || settings.cloud().usesForeignCni(grant)
            ? plan.cloud().hosts().remoteGateways().get(host)
            : Cidr.gatewayFor(host, grant.podCidrs()).orElse(null);
    return gateway != null && isReachable(gateway) ? gateway : null;
  }

  private boolean isReachable(IpAddress address) {
    // Pod CIDRs of nodes are disjoint, but the cloud's pod prefix may contain the connector's.
    var before = reachablePrefixes.floor(address.asCidr());
    return (before != null && before.contains(address))
        || anyContains(plan.cloud().hosts().remotePods(), address);
  }

  /**
   * Returns whether the address is in a cluster, service or fabric CIDR. Such an address cannot be
   * a host-network endpoint. Accepting it as one would let a Service send pod traffic to Selvedge's
   * control ports.
   */
  private boolean isOverlayAddress(IpAddress address) {
    var settings = view.fabricSettings();
    return settings != null
        && (anyContains(settings.clusterCidrs(), address)
            || anyContains(baseConfig.ranges(), address)
            || anyContains(view.clusterSet().remoteCidrs(), address)
            || settings.fabricCidr().contains(address));
  }

  /**
   * Returns whether Selvedge itself uses an address, so that no Service may have it as an external
   * address.
   */
  boolean isReserved(IpAddress address) {
    return !address.isRoutable() || isOverlayAddress(address) || plan.hasAddress(address);
  }

  /**
   * Returns the link used to reach a node, which is the link to the connector if the node is not a
   * peer. The distance is the larger of the values that the two ends report.
   */
  FlapDampedLinkState link(@Nullable RecordSubjectId node) {
    var nextHop = node != null && plan.peers().containsKey(node) ? node : connector;
    var link =
        nextHop == null
            ? FlapDampedLinkState.STABLE
            : links.getOrDefault(nextHop, FlapDampedLinkState.STABLE);
    int reported =
        nextHop == null ? 0 : view.latencies(nextHop).distances().getOrDefault(self(), 0);
    // Such a peer is tried only if no other endpoint is left, because only a packet connects it.
    boolean doubtful =
        plan.onDemand().contains(node)
            && (link.state() == FlapDampedLinkState.State.DOWN
                ? !isProbed(node)
                : plan.onDemand().offline().contains(node));
    if (doubtful) {
      link =
          new FlapDampedLinkState(
              FlapDampedLinkState.State.INTERRUPTED, link.distance(), link.since());
    }
    return reported > link.distance()
        ? new FlapDampedLinkState(link.state(), reported, link.since())
        : link;
  }

  /**
   * Returns whether an endpoint's node shares the given topology level with the client's node.
   *
   * @param zone the endpoint's zone, used if its node is unknown
   */
  boolean shares(TopologyLevel level, @Nullable RecordSubjectId node, String zone) {
    var there = grant(node);
    return switch (level) {
      case NODE -> self().equals(node);
      case SITE -> there != null && client.site().equals(there.site());
      case ZONE -> !own.zone().isEmpty() && own.zone().equals(there == null ? zone : there.zone());
      case REGION ->
          there != null && !own.region().isEmpty() && own.region().equals(there.region());
      case ALL -> true;
    };
  }

  /**
   * Returns the nodes whose reachability, link state or topology differs from the previous
   * snapshot. Returns null if the change cannot be narrowed down to specific nodes.
   */
  @Nullable Set<RecordSubjectId> changedNodesSince(
      EndpointReachabilitySnapshot before, Set<RecordSubjectId> rewritten) {
    if (!commonInputs().equals(before.commonInputs())) {
      return null;
    }
    var changed = new HashSet<RecordSubjectId>();
    for (var node : rewritten) {
      if (!Objects.equals(grant(node), before.grant(node))
          || !link(node).equals(before.link(node))) {
        changed.add(node);
      }
    }
    if (!links.equals(before.links)) {
      addChangedLinks(before, changed);
      before.addChangedLinks(this, changed);
    }
    return addChangedPeers(before, changed) && !changed.contains(connector) ? changed : null;
  }

  /** Returns the limit that decides whether a local Service is part of its ServiceImport. */
  private @Nullable Set<String> exportNamespaces() {
    var cluster = view.clusterSet().own();
    return cluster == null ? null : cluster.admission().exportNamespaces();
  }

  /** Returns the values on which the selection of every endpoint depends. */
  private List<@Nullable Object> commonInputs() {
    return Arrays.asList(
        List.of(own.name(), own.roles(), own.site(), own.zone(), own.region()),
        baseConfig,
        connector,
        view.settings(),
        view.clusterSet().remoteCidrs(),
        exportNamespaces(),
        own.isEdge() ? plan.cloud().hosts() : null);
  }

  private void addChangedLinks(EndpointReachabilitySnapshot other, Set<RecordSubjectId> changed) {
    links.forEach((peer, link) -> {
      if (!link.equals(other.links.getOrDefault(peer, FlapDampedLinkState.STABLE))) {
        changed.add(peer);
      }
    });
  }

  /**
   * Adds the nodes that are peers or reachable in only one of the snapshots. Returns false if they
   * cannot all be identified.
   */
  private boolean addChangedPeers(
      EndpointReachabilitySnapshot before, Set<RecordSubjectId> changed) {
    for (var peer : plan.peers().changedKeys(before.plan.peers())) {
      if (plan.peers().containsKey(peer) != before.plan.peers().containsKey(peer)) {
        changed.add(peer);
      }
    }
    changed.addAll(plan.onDemand().peers().changedKeys(before.plan.onDemand().peers()));
    if (!plan.onDemand().offline().equals(before.plan.onDemand().offline())) {
      changed.addAll(plan.onDemand().offline());
      changed.addAll(before.plan.onDemand().offline());
    }
    for (var prefix : reachablePrefixes.changedElements(before.reachablePrefixes)) {
      boolean added = reachablePrefixes.contains(prefix);
      var node = (added ? view : before.view).podCidrOwner(prefix);
      node = node == null ? (added ? before.view : view).podCidrOwner(prefix) : node;
      if (node == null) {
        return false;
      }
      changed.add(node);
    }
    return true;
  }

  private static boolean anyContains(Collection<Cidr> prefixes, IpAddress address) {
    for (var prefix : prefixes) {
      if (prefix.contains(address)) {
        return true;
      }
    }
    return false;
  }
}
