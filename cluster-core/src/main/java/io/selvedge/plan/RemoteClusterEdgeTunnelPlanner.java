// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.Digests;
import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import io.selvedge.plan.KernelIpResource.Route;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the direct tunnels to the edges of other clusters to an edge's plan. Both ends choose the
 * initiator as two edges of one cluster do. The traffic selectors contain only the pod CIDRs from
 * the two profiles, because fabric addresses repeat among clusters. The result depends only on the
 * arguments, and is recomputed only if they change. Not thread-safe.
 */
final class RemoteClusterEdgeTunnelPlanner {
  private final HostNetworkSettings config;
  private @Nullable Inputs inputs;
  private @Nullable NodeNetworkPlan base;
  private @Nullable NodeNetworkPlan result;

  /**
   * The parts of a view on which the tunnels depend.
   *
   * @param here this edge as the other clusters see it
   * @param edges the records about each remote edge, which may be missing
   */
  private record Inputs(
      TrustedClusterSetView set,
      FabricSettings settings,
      ClusterSetMembership membership,
      NodeGrant own,
      TrustedPayload<ExportedEdge> here,
      SortedMap<RecordSubjectId, Optional<RemoteClusterEdgeRecordReader.RemoteEdgeRecords>>
          edges) {}

  RemoteClusterEdgeTunnelPlanner(HostNetworkSettings config) {
    this.config = config;
  }

  /** Returns the plan with the remote edges, or the same plan if there are none. */
  @SuppressWarnings("ReferenceEquality") // A plan is replaced whenever it changes.
  NodeNetworkPlan addTo(NodeNetworkPlan plan, TrustedFabricView view) {
    var next = plan.clusterPaths().clusters().isEmpty() ? null : read(plan, view);
    if (next == null) {
      result = null;
    } else if (result == null || plan != base || !next.equals(inputs)) {
      var planned = new TunnelPlanBuilder(next, plan).plan();
      result = planned.equals(result) ? result : planned;
    }
    inputs = next;
    base = result == null ? null : plan;
    return result == null ? plan : result;
  }

  private static @Nullable Inputs read(NodeNetworkPlan plan, TrustedFabricView view) {
    var set = view.clusterSet();
    var home = set.own();
    var own = view.grant(plan.self());
    var settings = view.fabricSettings();
    var membership = view.clusterSetRules().membership();
    if (home == null
        || own == null
        || settings == null
        || membership == null
        || !own.payload().isEdge()) {
      return null;
    }
    var byCluster =
        new HashMap<String, Map<String, RemoteClusterEdgeRecordReader.RemoteEdgeRecords>>();
    var edges =
        new TreeMap<RecordSubjectId, Optional<RemoteClusterEdgeRecordReader.RemoteEdgeRecords>>();
    for (var edge : RemoteClusterEdgeRecordReader.of(set, own.payload().name())) {
      var copies =
          byCluster.computeIfAbsent(
              edge.cluster(),
              name ->
                  RemoteClusterEdgeRecordReader.read(
                      view, cluster(set, name), connectorInUse(plan, name)));
      edges.put(edge, Optional.ofNullable(copies.get(edge.uid())));
    }
    var here = RemoteClusterEdgeRecordReader.describe(view, plan.self(), own.payload());
    return edges.isEmpty()
        ? null
        : new Inputs(
            set,
            settings,
            membership,
            own.payload(),
            new TrustedPayload<>(here, own.record()),
            edges);
  }

  /** Returns the remote connector that receives this cluster's traffic, or last received it. */
  private static String connectorInUse(NodeNetworkPlan plan, String cluster) {
    var remote = plan.clusterPaths().clusters().get(cluster);
    if (remote == null) {
      return "";
    }
    return remote.reported().values().stream()
        .min(Comparator.comparing(route -> route.state() == RemoteClusterRoutes.State.DOWN))
        .map(RemoteClusterRoutes.Route::connector)
        .orElse("");
  }

  private static TrustedMemberCluster cluster(TrustedClusterSetView set, String name) {
    return Objects.requireNonNull(set.clusters().get(name));
  }

  /** The inputs and the growing result of one computation. */
  private final class TunnelPlanBuilder {
    private final Inputs in;
    private final NodeNetworkPlan plan;
    private final RecordSubjectId self;
    private final AllowedRemoteClusterCidrs limits;
    private final SortedMap<RecordSubjectId, PeerTunnelPlan> edges = new TreeMap<>();
    private final SortedMap<RecordSubjectId, String> relayed = new TreeMap<>();
    private final Set<Integer> reqids = new HashSet<>();

    TunnelPlanBuilder(Inputs in, NodeNetworkPlan plan) {
      this.in = in;
      this.plan = plan;
      this.self = new RecordSubjectId(in.set().self(), in.own().name());
      this.limits =
          AllowedRemoteClusterCidrs.of(
              in.settings(), in.membership().allowedCidrs(), in.membership().nodeCidrs());
    }

    NodeNetworkPlan plan() {
      in.edges()
          .forEach((edge, copies) -> {
            var problem = add(edge, copies.orElse(null));
            if (problem != null) {
              relayed.put(edge, problem);
            }
          });
      var ip = new TreeMap<String, PlannedHostResource<KernelIpResource>>();
      var direct = new TreeMap<String, PlannedHostResource<IpsecResource>>();
      var probes = new PlanEntryExplanation("probes verify the tunnels to remote edges", List.of());
      for (var peer : edges.values()) {
        var connection = peer.connection();
        var route = peer.probedRoute();
        if (connection != null && route != null) {
          direct.put(connection.key(), new PlannedHostResource<>(connection, peer.reason()));
          PeerIndependentNodePlan.probeRules(Objects.requireNonNull(route.source()), config)
              .forEach(rule -> ip.put(rule.key(), new PlannedHostResource<>(rule, probes)));
        }
      }
      return plan.withTunnels(
          plan.ip().withAll(ip),
          plan.relay(),
          plan.direct().withAll(direct),
          plan.peers(),
          plan.clusterPaths().withEdges(edges, relayed));
    }

    /** Plans one remote edge, or returns the reason why its traffic must be relayed. */
    private @Nullable String add(
        RecordSubjectId edge, RemoteClusterEdgeRecordReader.@Nullable RemoteEdgeRecords copies) {
      var local = podCidrs(self);
      local.retainAll(in.own().podCidrs());
      var selectors = TrafficSelectors.ofCommonFamilies(local, podCidrs(edge));
      if (selectors.local().isEmpty()) {
        return "the profiles of the clusters list no pod CIDRs of the same IP family for the two"
            + " edges";
      }
      if (Stream.concat(selectors.local().stream(), selectors.remote().stream())
          .anyMatch(cidr -> in.set().differsIn(edge.cluster(), cidr))) {
        return "the connectors translate the pod addresses between the two clusters";
      }
      var key = copies == null ? null : copies.chosen().payload().ikeKey();
      if (copies == null || key == null) {
        return "cluster %s does not offer a direct tunnel to the edge; check that the edge is enrolled and running"
            .formatted(edge.cluster());
      }
      if (!copies.agreed()) {
        return "the connectors of cluster %s list different keys for the edge; start or remove the connector that is not running"
            .formatted(edge.cluster());
      }
      return add(edge, copies.chosen(), key, selectors);
    }

    private @Nullable String add(
        RecordSubjectId edge,
        TrustedPayload<ExportedEdge> record,
        IkeKey key,
        TrafficSelectors selectors) {
      var here = end(self, in.here());
      var there = end(edge, record);
      var plain = DirectPath.toPublicEnd(here, there);
      var path = plain == null ? DirectPath.withHolePunching(here, there) : plain;
      if (path == null) {
        // The edge stays planned, so that this node discovers its NAT mapping.
        var rule =
            here.mapping() == null || there.mapping() == null
                ? "both edges are behind NAT, and a NAT mapping is not known yet; edges need UDP"
                    + " port 3478 of their connectors"
                : "both edges are behind symmetric NATs";
        put(edge, selectors, null, null, new PlanEntryExplanation(rule, there.records()));
        return null;
      }
      var punch = plain != null ? null : here.holePunchTo(there);
      boolean initiator = path.initiator().equals(self);
      var targets =
          punch != null
              ? List.of(punch.remote().address())
              : initiator ? path.addresses() : List.<IpAddress>of();
      var permitted = targets.stream().filter(this::maySendTo).toList();
      if (permitted.isEmpty() && !targets.isEmpty()) {
        return "this node may not send IKE to the edge's addresses %s, because they are unsupported or in a range that a cluster uses itself"
            .formatted(targets);
      }
      var connection =
          new Connection(
                  identity(self),
                  in.own().ikeKey(),
                  identity(edge),
                  key,
                  initiator ? permitted : List.of(),
                  initiator ? path.port() : Connection.IKE_PORT,
                  initiator,
                  selectors.local(),
                  selectors.remote())
              .requiringPostQuantum(in.settings().requirePostQuantum());
      if (!reqids.add(connection.remoteEdgeReqid())) {
        return "the pod CIDR %s conflicts with that of another remote edge"
            .formatted(selectors.remote().first());
      }
      put(edge, selectors, connection, punch, path.reason());
      return null;
    }

    private void put(
        RecordSubjectId edge,
        TrafficSelectors selectors,
        @Nullable Connection connection,
        TunnelFallbackOptions.@Nullable HolePunchMappings punch,
        PlanEntryExplanation reason) {
      edges.put(
          edge,
          new PeerTunnelPlan(
              edge,
              identity(edge),
              PeerTunnelPlan.PeeringReason.REMOTE_EDGE,
              selectors.remote().stream()
                  .min(Comparator.comparing(Cidr::isV6))
                  .orElseThrow()
                  .gateway(),
              List.of(),
              connection == null ? PeerTunnelPlan.PathType.RELAY : PeerTunnelPlan.PathType.DIRECT,
              connection,
              connection == null ? List.of() : routes(edge, selectors),
              reason,
              new TunnelFallbackOptions.Direct(
                  punch, false, TunnelFallbackOptions.Relayed.NONE, List.of())));
    }

    /**
     * Returns the routes into the tunnel. They are more specific than the routes into the overlay,
     * and have the same MTU, so that a fallback does not affect a connection.
     */
    private List<Route> routes(RecordSubjectId edge, TrafficSelectors selectors) {
      var overlay = Cidr.merged(cluster(in.set(), edge.cluster()).admission().podCidrs());
      var routes = new ArrayList<Route>();
      for (var cidr : selectors.remote()) {
        var source = Cidr.gatewayFor(cidr.base(), selectors.local()).orElseThrow();
        int length = cidr.length() + (overlay.contains(cidr) ? 1 : 0);
        for (int i = 0; length <= cidr.base().bits() && i < cidr.blocks(length); i++) {
          routes.add(
              Route.path(cidr.block(length, i), config.directDevice(), source)
                  .withMtu(HostNetworkSettings.OVERLAY_MTU));
        }
      }
      return routes;
    }

    private SortedSet<Cidr> podCidrs(RecordSubjectId edge) {
      var profile = cluster(in.set(), edge.cluster()).profile();
      var cidrs = profile == null ? null : profile.members().get(edge.uid());
      return cidrs == null ? new TreeSet<>() : new TreeSet<>(config.supported(cidrs));
    }

    /** Returns whether another cluster may direct this node's IKE packets to an address. */
    private boolean maySendTo(IpAddress address) {
      return address.isRoutable()
          && config.supports(address.asCidr())
          && !limits.overlapsLocal(address.asCidr())
          && !address.isWithin(in.set().remoteCidrs());
    }
  }

  private static DirectPath.NodePublicEndpoint end(
      RecordSubjectId edge, TrustedPayload<ExportedEdge> record) {
    var described = record.payload();
    var mapping = described.mapping();
    return new DirectPath.NodePublicEndpoint(
        edge,
        edge.cluster() + "." + edge.uid(),
        described.publicAddresses(),
        described.publicPort(),
        List.of(record.record()),
        mapping == null ? null : new TrustedPayload<>(mapping, record.record()));
  }

  private static String identity(RecordSubjectId edge) {
    return RemoteClusterPathPlanner.identity(
        edge.cluster(), edge.uid(), Digests.shortHex(edge.uid()));
  }
}
