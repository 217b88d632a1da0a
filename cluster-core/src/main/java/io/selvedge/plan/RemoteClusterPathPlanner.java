// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.MemberClusterProfile.Connector;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.RemoteClusterPathPlan.RemoteCluster;
import io.selvedge.plan.RemoteClusterPathPlan.Tunnel;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the {@link RemoteClusterPathPlan} and the IKE connections to remote connectors to a node's
 * plan. The result depends only on the arguments, and unchanged parts are reused. Not thread-safe.
 */
final class RemoteClusterPathPlanner {
  /**
   * The longest node name that an IKE identity contains in full. The identity is part of the
   * connection name, which VICI limits to 255 bytes.
   */
  private static final int MAX_NAME_LENGTH = 128;

  private final HostNetworkSettings config;

  private @Nullable Inputs inputs;
  private Map<String, List<Tunnel>> tunnels = Map.of();
  private Map<String, PlannedHostResource<IpsecResource>> connections = Map.of();
  private @Nullable NodeNetworkPlan base;
  private @Nullable NodeNetworkPlan result;

  /** The inputs on which the tunnels depend. */
  private record Inputs(TrustedClusterSetView set, FabricSettings settings, NodeGrant own) {}

  RemoteClusterPathPlanner(HostNetworkSettings config) {
    this.config = config;
  }

  /** Returns the plan with the paths to remote clusters, or the same plan if it needs none. */
  @SuppressWarnings("ReferenceEquality") // A plan is replaced whenever it changes.
  NodeNetworkPlan addTo(NodeNetworkPlan plan, TrustedFabricView view) {
    var settings = view.fabricSettings();
    var own = view.nodeGrant(plan.self());
    if (!view.clusterSet().isMember()
        || settings == null
        || own == null
        || plan.ownAddress() == null) {
      return plan;
    }
    var next = new Inputs(view.clusterSet(), settings, own);
    if (!next.equals(inputs)) {
      inputs = null; // If planning fails, the next call must not reuse a part of the tunnels.
      result = null;
      planTunnels(next);
      inputs = next;
    }
    var paths = paths(next, view, plan);
    if (result == null || plan != base || !paths.equals(result.clusterPaths())) {
      base = plan;
      result = paths.equals(RemoteClusterPathPlan.NONE) ? plan : plan.with(paths, connections);
    }
    return result;
  }

  private RemoteClusterPathPlan paths(Inputs in, TrustedFabricView view, NodeNetworkPlan plan) {
    var set = in.set();
    var home = set.own();
    boolean connector = in.own().isConnector();
    var clusters = new TreeMap<String, RemoteCluster>();
    var problems = connector ? set.problems() : new TreeMap<String, Problem>();
    var communities = home == null ? List.<String>of() : communities(in.own(), home);
    if (home == null || (!connector && communities.isEmpty())) {
      return new RemoteClusterPathPlan(
          connector,
          false,
          null,
          clusters,
          List.of(),
          List.of(),
          problems,
          new TreeMap<>(),
          new TreeMap<>());
    }
    var reports = new TreeMap<RecordSubjectId, RemoteClusterRoutes>();
    in.settings()
        .connectors()
        .keySet()
        .forEach(each -> reports.put(each, view.clusterRoutes(each)));
    boolean usesOverlay = connector || !in.settings().cloud().usesForeignCni(in.own());
    for (var remote : set.clusters().values()) {
      var name = remote.name();
      if (set.arePeers(set.self(), name)
          && (connector
              || !Collections.disjoint(communities, remote.admission().communities().keySet()))) {
        boolean partner = !home.sharedWith(remote).isEmpty();
        boolean routed = usesOverlay && (partner || set.isHost());
        clusters.put(
            name,
            new RemoteCluster(
                name,
                name.equals(set.host()),
                partner,
                routed
                    ? config.supported(Cidr.merged(remote.admission().podCidrs()))
                    : new TreeSet<>(),
                tunnels.getOrDefault(name, List.of()),
                routesTo(name, reports)));
      }
    }
    var listed = listed(in);
    return new RemoteClusterPathPlan(
        connector,
        set.isHost(),
        listed == null ? null : home.admission().controlAddress(listed),
        clusters,
        List.copyOf(reports.keySet()),
        in.own().podCidrs().stream().map(Cidr::gateway).filter(plan::hasAddress).toList(),
        problems,
        new TreeMap<>(),
        new TreeMap<>());
  }

  private static SortedMap<RecordSubjectId, RemoteClusterRoutes.Route> routesTo(
      String cluster, Map<RecordSubjectId, RemoteClusterRoutes> reports) {
    var routes = new TreeMap<RecordSubjectId, RemoteClusterRoutes.Route>();
    reports.forEach((connector, report) -> {
      var route = report.clusters().get(cluster);
      if (route != null) {
        routes.put(connector, route);
      }
    });
    return routes;
  }

  /** Returns the shared Communities that include the pods of one of this cluster's nodes. */
  static List<String> communities(NodeGrant node, TrustedMemberCluster home) {
    var member = node.isEdge() ? node.name() : ClusterSetAdmission.CLOUD_MEMBER;
    return home.admission().communities().entrySet().stream()
        .filter(community -> community.getValue().contains(member))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns this node's entry in the cluster's profile, or null if the profile lacks it. */
  private static @Nullable Connector listed(Inputs in) {
    var home = in.set().own();
    return home == null || !in.own().isConnector()
        ? null
        : home.connectors().stream()
            .filter(each -> each.name().equals(in.own().name()))
            .filter(each -> each.ikeKey().equals(in.own().ikeKey()))
            .findFirst()
            .orElse(null);
  }

  private void planTunnels(Inputs in) {
    tunnels = new HashMap<>();
    connections = new HashMap<>();
    var listed = listed(in);
    if (listed == null) {
      return;
    }
    var set = in.set();
    var home = Objects.requireNonNull(set.own());
    for (var remote : set.clusters().values()) {
      if (set.arePeers(set.self(), remote.name())) {
        var planned = new ArrayList<Tunnel>();
        remote.connectors().forEach(each -> planned.add(tunnel(in, home, listed, remote, each)));
        // Connectors at the same position prefer each other, which spreads the load.
        Collections.rotate(planned, -home.connectors().indexOf(listed));
        tunnels.put(remote.name(), planned);
        var reason =
            new PlanEntryExplanation(
                "connects to cluster " + remote.name(),
                ImmutableCopies.concat(home.records(), remote.records()));
        planned.stream()
            .flatMap(Tunnel::connections)
            .forEach(each -> connections.put(each.key(), new PlannedHostResource<>(each, reason)));
      }
    }
  }

  /**
   * Plans one end of a tunnel. No connection is marked as the initiator, because the IKE daemon
   * must not re-establish a tunnel that the other end may already have replaced.
   */
  private Tunnel tunnel(
      Inputs in,
      TrustedMemberCluster home,
      Connector here,
      TrustedMemberCluster remote,
      Connector there) {
    var address = remote.admission().controlAddress(there);
    var inbound =
        new Connection(
                identity(home, here),
                here.ikeKey(),
                identity(remote, there),
                there.ikeKey(),
                List.of(),
                Connection.IKE_PORT,
                false,
                new TreeSet<>(Set.of(home.admission().controlAddress(here).asCidr())),
                new TreeSet<>(Set.of(address.asCidr())))
            .requiringPostQuantum(in.settings().requirePostQuantum());
    int port = there.publicPort() == 0 ? Connection.IKE_PORT : there.publicPort();
    var outbound =
        there.publicAddresses().stream()
            .distinct()
            .filter(each -> isUnderlay(each, in))
            .map(each -> inbound.withRemote(List.of(each), port))
            .toList();
    // The host is the most likely end to be reachable, so members initiate to it.
    boolean first =
        remote.name().equals(in.set().host())
            || (!in.set().isHost() && home.name().compareTo(remote.name()) < 0);
    boolean preferred =
        here.publicAddresses().isEmpty() || (first && !there.publicAddresses().isEmpty());
    return new Tunnel(remote.name(), there.name(), address, preferred, inbound, outbound);
  }

  /**
   * Returns a connector's IKE identity, {@code NODE@CLUSTER}. Node names repeat among clusters, and
   * they cannot contain {@code @}, so the identity differs from that of every local node.
   */
  private static String identity(TrustedMemberCluster cluster, Connector connector) {
    return identity(cluster.name(), connector.name(), "" + connector.offset());
  }

  /** Returns {@code NODE@CLUSTER}. The suffix distinguishes names that must be shortened. */
  static String identity(String cluster, String name, String suffix) {
    return (name.length() <= MAX_NAME_LENGTH ? name : name.substring(0, MAX_NAME_LENGTH) + suffix)
        + "@"
        + cluster;
  }

  /** Returns whether IKE packets for the address would leave the host outside any tunnel. */
  private boolean isUnderlay(IpAddress address, Inputs in) {
    return address.isRoutable()
        && config.supports(address.asCidr())
        && Stream.of(
                in.settings().clusterCidrs(),
                in.settings().serviceCidrs(),
                in.set().remoteCidrs(),
                Set.of(in.settings().fabricCidr(), ClusterSetAdmission.CONTROL_RANGE))
            .flatMap(Set::stream)
            .noneMatch(cidr -> cidr.contains(address));
  }
}
