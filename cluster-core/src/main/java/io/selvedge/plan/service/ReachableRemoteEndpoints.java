// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.service.ImportedServices;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.trust.RemoteClusterEdgeRecordReader;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * An immutable snapshot of the imported Services, and of the remote endpoints that one node may and
 * can reach.
 */
final class ReachableRemoteEndpoints {
  private static final FlapDampedLinkState DOWN =
      new FlapDampedLinkState(FlapDampedLinkState.State.DOWN, 0, 0);

  private final ImportedServices imports;

  /** The node's own prefixes in each shared Community that includes the node. */
  private final Map<String, SortedSet<Cidr>> communities = new TreeMap<>();

  /** The prefixes of each partner that the node may reach. */
  private final Map<String, List<Cidr>> allowed = new HashMap<>();

  /** The prefixes of the remote edges that the node reaches without any connector. */
  private final SortedSet<Cidr> direct = new TreeSet<>();

  /** The state of the best link to a connector, which all other traffic to other clusters uses. */
  private final FlapDampedLinkState connectorLink;

  ReachableRemoteEndpoints(
      TrustedFabricView view,
      NodeNetworkPlan plan,
      Payload.NodeGrant own,
      Map<RecordSubjectId, FlapDampedLinkState> links,
      TrustedServiceExports exports) {
    var clusterSet = view.clusterSet();
    var home = clusterSet.own();
    Function<RecordSubjectId, FlapDampedLinkState.State> state =
        connector -> links.getOrDefault(connector, FlapDampedLinkState.STABLE).state();
    var connectors =
        exports.isEmpty()
            ? List.<RecordSubjectId>of()
            : ConnectorRanker.forReaching(plan.self(), view).stream()
                .filter(each -> !own.isEdge() || plan.peers().containsKey(each))
                .filter(each -> state.apply(each) != FlapDampedLinkState.State.DOWN)
                .sorted(
                    Comparator.comparing((RecordSubjectId each) -> !each.equals(plan.self()))
                        .thenComparing(state))
                .toList();
    this.imports = new ImportedServices(view, exports, connectors);
    this.connectorLink =
        connectors.isEmpty()
            ? DOWN
            : new FlapDampedLinkState(state.apply(connectors.getFirst()), 0, 0);
    if (home != null && !exports.isEmpty()) {
      var member = own.isEdge() ? own.name() : ClusterSetAdmission.CLOUD_MEMBER;
      home.admission()
          .communities()
          .forEach((community, members) -> {
            if (members.contains(member)) {
              var shared = home.podCidrs(community);
              communities.put(
                  community, own.isEdge() ? Cidr.intersection(own.podCidrs(), shared) : shared);
            }
          });
      clusterSet.partners().forEach(each -> allowed.put(each.name(), allowedPrefixes(each)));
      var edges = plan.clusterPaths().edges();
      var tunnels =
          edges.isEmpty() ? null : RemoteClusterEdgeRecordReader.tunnelsOf(view, plan.self());
      if (tunnels != null) {
        tunnels.direct().stream()
            .flatMap(edge -> Stream.ofNullable(edges.get(edge)))
            .forEach(edge -> edge.routes().forEach(route -> direct.add(route.to())));
      }
    }
  }

  ImportedServices imports() {
    return imports;
  }

  /** Returns the route to an endpoint of a remote cluster. */
  EndpointReachabilitySnapshot.Route route(String cluster, IpAddress address) {
    return new EndpointReachabilitySnapshot.Route(
        isAllowed(cluster, address)
            ? EndpointReachabilitySnapshot.Reachability.TUNNEL
            : EndpointReachabilitySnapshot.Reachability.NONE,
        address,
        address.isWithin(direct)
            ? FlapDampedLinkState.STABLE
            : imports.reaches(cluster) ? connectorLink : DOWN);
  }

  private boolean isAllowed(String cluster, IpAddress address) {
    return address.isWithin(allowed.getOrDefault(cluster, List.of()));
  }

  private List<Cidr> allowedPrefixes(TrustedMemberCluster remote) {
    var prefixes = new ArrayList<Cidr>();
    communities.forEach((community, own) ->
        remote.podCidrs(community).stream()
            .filter(prefix -> own.stream().anyMatch(prefix::hasFamilyOf))
            .forEach(prefixes::add));
    return prefixes;
  }

  /**
   * Returns the imported Services whose endpoints or routes may differ from an earlier snapshot.
   */
  Set<String> changedSince(ReachableRemoteEndpoints before) {
    var changed = new HashSet<>(imports.changedSince(before.imports));
    if (!connectorLink.equals(before.connectorLink)
        || !communities.equals(before.communities)
        || !direct.equals(before.direct)) {
      changed.addAll(imports.names());
    }
    return changed;
  }
}
