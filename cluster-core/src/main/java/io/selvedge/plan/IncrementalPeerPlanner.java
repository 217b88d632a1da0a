// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.FabricViewChangeTracker.Changes;
import io.selvedge.plan.IpsecResource.LocalPrivateKey;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally maintains the plans for a node's peers and the IKE connections to them. A peer is
 * replanned only when its inputs change. The returned maps are replaced rather than modified, so
 * plans can share them.
 */
final class IncrementalPeerPlanner {
  private final RecordSubjectId self;
  private final HostNetworkSettings config;
  private final Map<RecordSubjectId, CachedPeer> cache = new HashMap<>();
  private PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> plans = PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> unassigned =
      PersistentSortedMap.empty();
  private PerNodeMapMerger<String, PlannedHostResource<KernelIpResource>> forwarding =
      new PerNodeMapMerger<>();
  private PerNodeMapMerger<String, PlannedHostResource<PacketFilterResource>> endToEnd =
      new PerNodeMapMerger<>();
  private final Map<IkeDaemon, PersistentSortedMap<String, PlannedHostResource<IpsecResource>>>
      resources = new EnumMap<>(IkeDaemon.class);
  private @Nullable TrustedPayload<NodeGrant> own;
  private @Nullable TrustedPayload<FabricSettings> settings;
  private OnDemandPeers onDemand = OnDemandPeers.NONE;
  private LocalConditions conditions = LocalConditions.UNKNOWN;

  IncrementalPeerPlanner(RecordSubjectId self, HostNetworkSettings config) {
    this.self = self;
    this.config = config;
  }

  /** All inputs on which the plan for one peer depends. */
  private record Inputs(
      NodePeerRelationship peering,
      TunnelEndpointNode here,
      TunnelEndpointNode there,
      TrustedPayload<FabricSettings> settings,
      boolean relayedOnly) {}

  /** A planned IKE connection with its resource key. */
  private record KeyedConnection(String key, PlannedHostResource<IpsecResource> connection) {
    static List<KeyedConnection> of(PeerTunnelPlan peer) {
      var keyed = new ArrayList<KeyedConnection>();
      for (var plan : Arrays.asList(peer, peer.trial())) {
        var connection = plan == null ? null : plan.connection();
        if (plan != null && connection != null) {
          keyed.add(
              new KeyedConnection(
                  connection.key(), new PlannedHostResource<>(connection, plan.reason())));
        }
      }
      return List.copyOf(keyed);
    }
  }

  /** The cached plan for a peer, with the inputs from which it was computed. */
  private record CachedPeer(Inputs inputs, PeerTunnelPlan plan, List<KeyedConnection> keyed) {
    static CachedPeer of(Inputs inputs, PeerTunnelPlan plan) {
      return new CachedPeer(inputs, plan, KeyedConnection.of(plan));
    }

    /**
     * Returns a copy with new inputs and the same plan, for use when the inputs changed but the
     * resulting plan did not.
     */
    CachedPeer withInputs(Inputs other) {
      return new CachedPeer(other, plan, keyed);
    }
  }

  PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> plans() {
    return plans;
  }

  /** Returns the {@link ConnectorAssignment#unassigned} peers. */
  PersistentSortedMap<RecordSubjectId, PeerTunnelPlan> unassigned() {
    return unassigned;
  }

  /** Returns the routes with which a connector forwards packets to other connectors. */
  PersistentSortedMap<String, PlannedHostResource<KernelIpResource>> forwardingRoutes() {
    return forwarding.union();
  }

  /** Returns the {@link PacketFilterResource.EndToEndCidr}s of all peers. */
  PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> endToEndCidrs() {
    return endToEnd.union();
  }

  OnDemandPeers onDemand() {
    return onDemand;
  }

  private static Map<String, PlannedHostResource<PacketFilterResource>> cidrsOf(
      NodePeerRelationship peering, SortedSet<Cidr> pods) {
    var reason = new PlanEntryExplanation(peering.rule(), peering.records());
    return NodeNetworkPlan.byKey(
        pods.stream()
            .map(cidr ->
                new PlannedHostResource<PacketFilterResource>(
                    new PacketFilterResource.EndToEndCidr(cidr), reason))
            .toList());
  }

  PersistentSortedMap<String, PlannedHostResource<IpsecResource>> resources(IkeDaemon daemon) {
    return resources.getOrDefault(daemon, PersistentSortedMap.empty());
  }

  void reset() {
    cache.clear();
    plans = PersistentSortedMap.empty();
    unassigned = PersistentSortedMap.empty();
    forwarding = new PerNodeMapMerger<>();
    endToEnd = new PerNodeMapMerger<>();
    onDemand = OnDemandPeers.NONE;
    resources.clear();
    own = null;
    settings = null;
  }

  void update(
      TrustedFabricView view,
      TrustedPayload<FabricSettings> settings,
      TrustedPayload<NodeGrant> own,
      Changes changes,
      LocalConditions conditions) {
    var resolver = new TunnelPeerResolver(self, own.payload(), view, settings.payload());
    boolean replanAll =
        !own.equals(this.own) || !settings.equals(this.settings) || resolver.isAffectedBy(changes);
    var toReplan = new TreeSet<>(replanAll ? resolver.candidates() : changes.grants());
    toReplan.addAll(replanAll ? cache.keySet() : changes.relocated());
    if (replanAll) {
      toReplan.addAll(onDemand.peers().keySet());
    }
    if (!conditions.equals(this.conditions)) {
      onDemand.peers().keySet().stream()
          .filter(node ->
              conditions.wants(node) != this.conditions.wants(node)
                  || conditions.isRelayedOnly(node) != this.conditions.isRelayedOnly(node))
          .forEach(toReplan::add);
      toReplan.addAll(settings.payload().connectors().keySet());
    }
    var here =
        new TunnelEndpointNode(
            self, own, view.endpoint(self), view.observation(self), view.mapping(self), List.of());

    var planner = new TunnelPlanner(settings, config, conditions);
    var updates = new TreeMap<RecordSubjectId, @Nullable CachedPeer>();
    var members = onDemand.peers();
    for (var node : toReplan) {
      var peering = resolver.with(node);
      OnDemandPeers.Peer member = null;
      Map<String, PlannedHostResource<PacketFilterResource>> cidrs = Map.of();
      if (peering != null && peering.community() != null) {
        var there = TunnelEndpointNode.of(view, node);
        var pods = TunnelPlanner.endToEndPods(own.payload(), there.payload()).remote();
        cidrs = cidrsOf(peering, pods);
        if (!pods.isEmpty() && resolver.isOnDemand(node, there.payload())) {
          member = OnDemandPeers.Peer.of(there, pods);
        }
      }
      endToEnd.put(node, cidrs);
      if (!Objects.equals(member, members.get(node))) {
        members = members.with(node, member);
      }
    }
    var usage = conditions.usage();
    onDemand =
        new OnDemandPeers(
            members,
            replanAll ? resolver.neighbours() : onDemand.neighbours(),
            replanAll || !members.equals(onDemand.peers())
                ? fallbackRoutes(planner, here, members.values())
                : onDemand.routes(),
            usage == null ? Set.of() : usage.offline());
    for (var node : toReplan) {
      boolean unused = onDemand.contains(node) && !conditions.wants(node);
      replan(planner, node, unused ? null : resolver.with(node), here, view, updates);
    }
    apply(updates, own);
    for (var node : toReplan) {
      var cached = cache.get(node);
      var plan = cached == null ? null : cached.plan();
      boolean unused = plan != null && resolver.isUnassigned(node);
      plans = plans.with(node, unused ? null : plan);
      unassigned = unassigned.with(node, unused ? plan : null);
      forwarding.put(node, plan == null ? Map.of() : planner.forwardingRoutes(here, node, view));
    }
    this.own = own;
    this.settings = settings;
    this.conditions = conditions;
  }

  private List<KernelIpResource.Route> fallbackRoutes(
      TunnelPlanner planner, TunnelEndpointNode here, Collection<OnDemandPeers.Peer> members) {
    var pods = Cidr.merged(members.stream().flatMap(each -> each.pods().stream()).toList());
    return planner.endToEndRoutes(here, pods, config.ownDevice()).stream()
        .map(KernelIpResource.Route::asFallback)
        .toList();
  }

  private void replan(
      TunnelPlanner planner,
      RecordSubjectId node,
      @Nullable NodePeerRelationship peering,
      TunnelEndpointNode here,
      TrustedFabricView view,
      SortedMap<RecordSubjectId, @Nullable CachedPeer> updates) {
    var known = cache.get(node);
    if (peering == null) {
      if (known != null) {
        updates.put(node, null);
      }
      return;
    }
    boolean needsEndpoints = peering.kind() != PeerTunnelPlan.PeeringReason.CONNECTOR;
    var inputs =
        new Inputs(
            peering,
            needsEndpoints
                ? here
                : new TunnelEndpointNode(self, here.grant(), null, null, null, List.of()),
            needsEndpoints
                ? TunnelEndpointNode.of(view, node)
                : TunnelEndpointNode.withoutEndpoints(view, node),
            planner.settings(),
            onDemand.contains(node) && planner.conditions().isRelayedOnly(node));
    if (known == null
        || !known.inputs().equals(inputs)
        || planner.settings().payload().connectors().containsKey(node)) {
      var plan = planner.plan(peering, inputs.here(), inputs.there());
      if (inputs.relayedOnly()) {
        plan = plan.onlyRelayed();
      }
      if (known != null && known.plan().equals(plan)) {
        cache.put(node, known.withInputs(inputs));
      } else {
        updates.put(node, CachedPeer.of(inputs, plan));
      }
    }
  }

  private void apply(
      SortedMap<RecordSubjectId, @Nullable CachedPeer> updates, TrustedPayload<NodeGrant> own) {
    if (!own.equals(this.own)) {
      for (var daemon : List.of(IkeDaemon.RELAY, IkeDaemon.DIRECT)) {
        resources.put(daemon, withKey(daemon, own));
      }
    }
    if (updates.isEmpty()) {
      return;
    }
    var before = new ArrayList<@Nullable CachedPeer>();
    updates.forEach(
        (node, now) -> before.add(now == null ? cache.remove(node) : cache.put(node, now)));
    for (var daemon : List.of(IkeDaemon.RELAY, IkeDaemon.DIRECT)) {
      resources.put(daemon, replaceConnections(daemon, before, updates.values()));
    }
  }

  private PersistentSortedMap<String, PlannedHostResource<IpsecResource>> withKey(
      IkeDaemon daemon, TrustedPayload<NodeGrant> now) {
    var key = new LocalPrivateKey(now.payload().ikeKey());
    var reason = new PlanEntryExplanation("authenticates this node in IKE", List.of(now.record()));
    var previous = own == null ? key : new LocalPrivateKey(own.payload().ikeKey());
    return resources(daemon)
        .with(previous.key(), null)
        .with(key.key(), new PlannedHostResource<>(key, reason));
  }

  /**
   * Returns a daemon's resources with the old connections replaced by the new ones. Resource keys
   * never collide, because they contain a hash of the peer's IKE key.
   */
  private PersistentSortedMap<String, PlannedHostResource<IpsecResource>> replaceConnections(
      IkeDaemon daemon,
      Collection<@Nullable CachedPeer> before,
      Collection<@Nullable CachedPeer> after) {
    var changes = new TreeMap<String, @Nullable PlannedHostResource<IpsecResource>>();
    connections(daemon, before).forEach(keyed -> changes.put(keyed.key(), null));
    connections(daemon, after).forEach(keyed -> changes.put(keyed.key(), keyed.connection()));
    return resources(daemon).withAll(changes);
  }

  private static List<KeyedConnection> connections(
      IkeDaemon daemon, Collection<@Nullable CachedPeer> cache) {
    var connections = new ArrayList<KeyedConnection>();
    for (var each : cache) {
      if (each != null && each.plan().daemon() == daemon) {
        connections.addAll(each.keyed());
      }
    }
    return connections;
  }
}
