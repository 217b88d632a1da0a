// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.PeerTunnelPlan.IkeDaemon;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Computes a node's plan incrementally, recomputing only the parts that depend on changed records.
 * Each result equals {@link NodeNetworkPlanner#plan} for the same view and shares its unchanged
 * parts with the previous plan. If nothing changes, the previous plan object is returned. Not
 * thread-safe.
 */
public final class IncrementalPlanner {
  private final RecordSubjectId self;
  private final HostNetworkSettings config;
  private final FabricViewChangeTracker viewDiff = new FabricViewChangeTracker();
  private final IncrementalPeerPlanner peers;
  private final RemoteClusterPathPlanner clusterPaths;
  private final PacketFilterPlanner pairs;
  private final ClusterSetPlanner clusterSet;
  private final RemoteClusterEdgeTunnelPlanner remoteEdges;
  private final IncrementalMapUnion<KernelIpResource> ip = new IncrementalMapUnion<>();
  private final IncrementalMapUnion<PacketFilterResource> filter = new IncrementalMapUnion<>();
  private SortedSet<IpAddress> rateLimitExempt = new TreeSet<>();
  private @Nullable TrustedPayload<FabricSettings> settings;
  private @Nullable TrustedPayload<NodeGrant> own;
  private @Nullable PeerIndependentNodePlan baseline;
  private @Nullable CloudEdgeAccessPlanner cloudAccess;

  /** The last plan without the additions for other clusters. */
  private @Nullable NodeNetworkPlan plan;

  private @Nullable NodeNetworkPlan result;

  public IncrementalPlanner(RecordSubjectId self, HostNetworkSettings config) {
    this.self = self;
    this.config = config;
    this.clusterPaths = new RemoteClusterPathPlanner(config);
    this.peers = new IncrementalPeerPlanner(self, config);
    this.pairs = new PacketFilterPlanner(self);
    this.clusterSet = new ClusterSetPlanner(config);
    this.remoteEdges = new RemoteClusterEdgeTunnelPlanner(config);
  }

  /** Returns the plan of a node that has observed nothing itself. */
  public NodeNetworkPlan next(TrustedFabricView view) {
    return next(view, LocalConditions.UNKNOWN);
  }

  /**
   * Returns the plan for the view. If planning throws an exception, the cached state is discarded
   * and the next call plans from scratch.
   */
  public NodeNetworkPlan next(TrustedFabricView view, LocalConditions local) {
    try {
      var underlay = local.underlay();
      var next = clusterSet.addTo(compute(view, local), view);
      next = remoteEdges.addTo(clusterPaths.addTo(next, view), view);
      next = next.withAllTunnels(all -> local.uplinks().applyTo(all, underlay));
      next = ConnectorFailoverRouteRewriter.of(next, view, local.reachable());
      next = RemoteClusterRouteRewriter.of(next, view, local.reachable());
      next =
          underlay.withEdgeRoutes(underlay.withOverlapExceptions(next, view), local.unresponsive());
      if (result == null || !next.equals(result)) {
        result = next;
      }
      return result;
    } catch (RuntimeException bug) {
      reset();
      clusterSet.reset();
      throw bug;
    }
  }

  private NodeNetworkPlan compute(TrustedFabricView view, LocalConditions local) {
    var settings = supportedSettings(view.settings());
    if (settings == null) {
      reset();
      return new NodeNetworkPlan(
          self,
          null,
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          CloudEdgeAccessPlan.NONE);
    }
    var own = supportedGrant(view.grant(self));
    if (own == null || !config.supports(own.payload().fabricAddress().asCidr())) {
      reset();
      return failClosedPlan(PeerIndependentNodePlan.of(settings, null, new TreeSet<>(), config));
    }
    var changes = viewDiff.update(view);
    var baseline = updateBaseline(settings, own, rateLimitExempt(own.payload(), view));
    peers.update(view, settings, own, changes, local);
    var grant = own.payload();
    var mode =
        new PacketFilterAllowRulePlanner.LocalNodeProperties(
            grant.isConnector(), grant.isRelay(), settings.payload().cloud().usesForeignCni(grant));
    pairs.update(view, mode, baseline, changes);
    var next =
        new NodeNetworkPlan(
            self,
            grant.fabricAddress(),
            ip.of(baseline.ip(), peers.forwardingRoutes()),
            filter.of(pairs.filter(), peers.endToEndCidrs()),
            baseline.cni(),
            peers.resources(IkeDaemon.RELAY),
            peers.resources(IkeDaemon.DIRECT),
            peers.plans(),
            CloudEdgeAccessPlan.NONE,
            RemoteClusterPathPlan.NONE,
            new ConnectorAssignment(
                ConnectorRanker.preferred(self, view),
                ConnectorRanker.wanted(grant),
                peers.unassigned()),
            peers.onDemand());
    if (cloudAccess != null) {
      next = cloudAccess.addTo(next, view);
    }
    if (plan == null || !next.equals(plan)) {
      plan = next;
    }
    return plan;
  }

  private @Nullable TrustedPayload<FabricSettings> supportedSettings(
      @Nullable TrustedPayload<FabricSettings> trusted) {
    if (trusted == null || config.ipv6()) {
      return trusted;
    }
    var payload = trusted.payload();
    return new TrustedPayload<>(
        new FabricSettings(
            payload.cluster(),
            config.supported(payload.clusterCidrs()),
            config.supported(payload.serviceCidrs()),
            payload.fabricCidr(),
            payload.connectors(),
            payload.mtu(),
            payload.cloud(),
            payload.ports(),
            payload.dns(),
            payload.requirePostQuantum()),
        trusted.record());
  }

  private @Nullable TrustedPayload<NodeGrant> supportedGrant(
      @Nullable TrustedPayload<NodeGrant> trusted) {
    if (trusted == null || config.ipv6()) {
      return trusted;
    }
    var payload = trusted.payload();
    return new TrustedPayload<>(
        payload.with(payload.name(), config.supported(payload.podCidrs())), trusted.record());
  }

  private static SortedSet<IpAddress> rateLimitExempt(NodeGrant own, TrustedFabricView view) {
    var all = new TreeSet<IpAddress>();
    if (own.isConnectorOrAuthority()) {
      all.add(own.fabricAddress());
      for (var grant : view.cloudGrants().values()) {
        if (grant.payload().hasAuthority()
            || (own.isConnector() && grant.payload().isConnector())) {
          all.add(grant.payload().fabricAddress());
        }
      }
    }
    return all;
  }

  private PeerIndependentNodePlan updateBaseline(
      TrustedPayload<FabricSettings> settings,
      TrustedPayload<NodeGrant> own,
      SortedSet<IpAddress> rateLimitExempt) {
    var current = baseline;
    if (current == null
        || !settings.equals(this.settings)
        || !own.equals(this.own)
        || !rateLimitExempt.equals(this.rateLimitExempt)) {
      current = PeerIndependentNodePlan.of(settings, own, rateLimitExempt, config);
      cloudAccess =
          settings.payload().cloud().equals(CloudPodNetworkSettings.NONE)
              ? null
              : new CloudEdgeAccessPlanner(settings, own.payload(), config);
    }
    this.settings = settings;
    this.own = own;
    this.rateLimitExempt = rateLimitExempt;
    baseline = current;
    return current;
  }

  private NodeNetworkPlan failClosedPlan(PeerIndependentNodePlan baseline) {
    return new NodeNetworkPlan(
        self,
        null,
        baseline.ip(),
        baseline.filter(),
        baseline.cni(),
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        CloudEdgeAccessPlan.NONE);
  }

  private void reset() {
    viewDiff.reset();
    peers.reset();
    pairs.reset();
    settings = null;
    own = null;
    baseline = null;
    cloudAccess = null;
    plan = null;
  }
}
