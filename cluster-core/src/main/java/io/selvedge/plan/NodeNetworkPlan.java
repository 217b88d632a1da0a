// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of one node: all resources that its host should have, each with a reason and
 * indexed by resource key, and the peers that the node should reach. Equal views give equal plans.
 * Successive plans share their unchanged entries, so comparing them costs only their difference.
 *
 * @param ownAddress the node's fabric address; null while the node has no grant
 * @param relay the resources of the IKE daemon for tunnels to connectors
 * @param direct the resources of the IKE daemon for direct tunnels
 * @param peers the plan for each peer, by subject
 * @param clusterPaths the remote clusters to reach; their connections are part of {@code relay}
 */
public record NodeNetworkPlan(
    RecordSubjectId self,
    @Nullable IpAddress ownAddress,
    PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> ip,
    PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter,
    PersistentSortedMap<String, PlannedHostResource<CniConflist>> cni,
    PersistentSortedMap<String, PlannedHostResource<IpsecResource>> relay,
    PersistentSortedMap<String, PlannedHostResource<IpsecResource>> direct,
    PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> peers,
    CloudEdgeAccessPlan cloud,
    RemoteClusterPathPlan clusterPaths,
    ConnectorAssignment assignment,
    OnDemandPeers onDemand) {

  /** Creates a plan without remote clusters from any sorted maps. */
  public NodeNetworkPlan(
      RecordSubjectId self,
      @Nullable IpAddress ownAddress,
      SortedMap<String, PlannedHostResource<KernelIpResource>> ip,
      SortedMap<String, PlannedHostResource<PacketFilterResource>> filter,
      SortedMap<String, PlannedHostResource<CniConflist>> cni,
      SortedMap<String, PlannedHostResource<IpsecResource>> relay,
      SortedMap<String, PlannedHostResource<IpsecResource>> direct,
      SortedMap<RecordSubjectId, PeerTunnelPlan> peers,
      CloudEdgeAccessPlan cloud) {
    this(
        self,
        ownAddress,
        PersistentSortedMap.copyOf(ip),
        PersistentSortedMap.copyOf(filter),
        PersistentSortedMap.copyOf(cni),
        PersistentSortedMap.copyOf(relay),
        PersistentSortedMap.copyOf(direct),
        PersistentSortedMap.copyOf(peers),
        cloud,
        RemoteClusterPathPlan.NONE,
        ConnectorAssignment.NONE,
        OnDemandPeers.NONE);
  }

  /** Returns a copy with paths to remote clusters and the IKE connections that they need. */
  NodeNetworkPlan with(
      RemoteClusterPathPlan paths, Map<String, PlannedHostResource<IpsecResource>> connections) {
    return withTunnels(ip, relay.withAll(connections), direct, peers, paths);
  }

  /** Returns a copy with different tunnels and the IP resources that they need. */
  NodeNetworkPlan withTunnels(
      PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> otherIp,
      PersistentSortedMap<String, PlannedHostResource<IpsecResource>> otherRelay,
      PersistentSortedMap<String, PlannedHostResource<IpsecResource>> otherDirect,
      PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> otherPeers,
      RemoteClusterPathPlan paths) {
    return new NodeNetworkPlan(
        self,
        ownAddress,
        otherIp,
        filter,
        cni,
        otherRelay,
        otherDirect,
        otherPeers,
        cloud,
        paths,
        assignment,
        onDemand);
  }

  /**
   * Returns the plan for path selection, in which the {@link RemoteClusterPathPlan#edges} are peers
   * too. Returns this plan if there are none.
   */
  public NodeNetworkPlan withRemoteEdgesAsPeers() {
    if (clusterPaths.edges().isEmpty()) {
      return this;
    }
    return withPeers(peers.withAll(clusterPaths.edges()));
  }

  public Stream<PeerTunnelPlan> peersOf(PeerTunnelPlan.IkeDaemon daemon) {
    return peers.values().stream().filter(peer -> peer.daemon() == daemon);
  }

  /** Returns the plans of the peers, each followed by those of its end-to-end or trial tunnel. */
  public Stream<PeerTunnelPlan> tunnels() {
    return peers.values().stream()
        .flatMap(peer -> Stream.of(peer, peer.relayed().endToEnd(), peer.trial()))
        .filter(Objects::nonNull);
  }

  /** Returns the resources of the IKE daemon for end-to-end tunnels. */
  public SortedMap<String, PlannedHostResource<IpsecResource>> endToEnd() {
    var resources =
        new TreeMap<String, PlannedHostResource<IpsecResource>>(
            PersistentSortedMap.withPrefix(direct, "key "));
    // This spares a connector from visiting all its peers.
    if (!ofType(filter, PacketFilterResource.EndToEndCidr.class).isEmpty()) {
      tunnels()
          .filter(tunnel -> tunnel.daemon() == PeerTunnelPlan.IkeDaemon.END_TO_END)
          .forEach(tunnel -> {
            var connection = Objects.requireNonNull(tunnel.connection());
            resources.put(connection.key(), new PlannedHostResource<>(connection, tunnel.reason()));
          });
    }
    return resources;
  }

  /** Returns a copy with the same resources and other peers. */
  public NodeNetworkPlan withPeers(PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> others) {
    return withTunnels(ip, relay, direct, others, clusterPaths);
  }

  /** Rewrites the tunnels of an edge, including those to the connectors that it does not use. */
  NodeNetworkPlan withAllTunnels(UnaryOperator<NodeNetworkPlan> rewrite) {
    var unassigned = assignment.unassigned();
    if (unassigned.isEmpty() || isForwarding()) {
      return rewrite.apply(this);
    }
    var all = rewrite.apply(withPeers(peers.withAll(unassigned)));
    var used = all.peers;
    for (var connector : assignment.unassigned().keySet()) {
      unassigned = unassigned.with(connector, used.get(connector));
      used = used.with(connector, null);
    }
    return new NodeNetworkPlan(
        self,
        ownAddress,
        all.ip,
        all.filter,
        cni,
        all.relay,
        all.direct,
        used,
        all.cloud,
        all.clusterPaths,
        new ConnectorAssignment(assignment.preferred(), assignment.wanted(), unassigned),
        onDemand);
  }

  /** Returns the address at which every connector answers the probes of trial tunnels, or null. */
  public @Nullable IpAddress trialAddress() {
    var fabric = first(PacketFilterResource.FabricCidr.class);
    return fabric == null ? null : fabric.cidr().base();
  }

  /** Returns whether the node is one of several connectors, which forward for each other. */
  public boolean isForwarding() {
    return ip.containsKey(KernelIpResource.OverlayDevice.BETWEEN_CONNECTORS.key());
  }

  /** Returns whether both plans require the same resources on the host, ignoring the reasons. */
  public boolean hasSameResources(NodeNetworkPlan other) {
    return ip.hasSameKeys(other.ip)
        && filter.hasSameKeys(other.filter)
        && cni.hasSameKeys(other.cni)
        && relay.hasSameKeys(other.relay)
        && direct.hasSameKeys(other.direct)
        && endToEnd().keySet().equals(other.endToEnd().keySet())
        && onDemand.peers().isEmpty() == other.onDemand.peers().isEmpty()
        && cloud.equals(other.cloud);
  }

  /**
   * Returns a copy with different IP resources, filter resources and cloud plan, and the same
   * tunnels.
   */
  NodeNetworkPlan with(
      PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> otherIp,
      PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> otherFilter,
      CloudEdgeAccessPlan otherCloud) {
    return new NodeNetworkPlan(
        self,
        ownAddress,
        otherIp,
        otherFilter,
        cni,
        relay,
        direct,
        peers,
        otherCloud,
        clusterPaths,
        assignment,
        onDemand);
  }

  /**
   * Indexes resources by key. If two rules plan the same resource, the reason of the first rule is
   * used.
   */
  static <R extends HostNetworkResource> PersistentSortedMap<String, PlannedHostResource<R>> byKey(
      Collection<PlannedHostResource<R>> resources) {
    var map = new TreeMap<String, PlannedHostResource<R>>();
    resources.forEach(planned -> map.putIfAbsent(planned.resource().key(), planned));
    return PersistentSortedMap.copyOf(map);
  }

  /** Returns whether the plan assigns the address to the host. */
  public boolean hasAddress(IpAddress address) {
    return resources(KernelIpResource.Address.class).stream()
        .anyMatch(each -> each.address().equals(address));
  }

  /** Returns the IP or filter resources of one record type, in the order of their keys. */
  public <T extends HostNetworkResource> List<T> resources(Class<T> type) {
    var planned =
        KernelIpResource.class.isAssignableFrom(type) ? ofType(ip, type) : ofType(filter, type);
    return planned.stream().map(each -> type.cast(each.resource())).toList();
  }

  /** Returns the first of the {@link #resources}, or null if there is none. */
  public <T extends HostNetworkResource> @Nullable T first(Class<T> type) {
    return resources(type).stream().findFirst().orElse(null);
  }

  /**
   * Returns the entries of one record type without visiting the others, of which a connector has
   * very many. The entries of a type are adjacent, so a binary search finds the end of each type.
   */
  public static <R extends HostNetworkResource> List<PlannedHostResource<R>> ofType(
      PersistentSortedMap<String, PlannedHostResource<R>> all, Class<?> type) {
    for (int start = 0, end; start < all.size(); start = end) {
      var current = all.valueAt(start).resource().getClass();
      end = all.size();
      for (int last = start; end - last > 1; ) {
        int middle = (last + end) >>> 1;
        if (current.isInstance(all.valueAt(middle).resource())) {
          last = middle;
        } else {
          end = middle;
        }
      }
      if (current == type) {
        return IntStream.range(start, end).mapToObj(all::valueAt).toList();
      }
    }
    return List.of();
  }
}
