// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds the {@link ClusterSetHostResources} to the plan of a node whose cluster is or was in a
 * cluster set. The result depends only on the arguments, and is recomputed only if they change. Not
 * thread-safe.
 */
final class ClusterSetPlanner {
  private final HostNetworkSettings config;

  private @Nullable Inputs inputs;
  private @Nullable ClusterSetHostResources resources;
  private @Nullable NodeNetworkPlan result;
  private IncrementalMapUnion<KernelIpResource> ip = new IncrementalMapUnion<>();
  private IncrementalMapUnion<PacketFilterResource> filter = new IncrementalMapUnion<>();

  /**
   * The parts of a view on which the resources depend, apart from the grants of the local nodes.
   *
   * @param exposed the exposed prefixes of this cluster's pods that the node must block
   * @param own null if the node has no usable grant
   * @param routes the clusters that each connector reaches; only on a node that reaches the
   *     connectors through another CNI plugin
   */
  record Inputs(
      RecordSubjectId self,
      TrustedClusterSetView set,
      SortedSet<Cidr> exposed,
      FabricSettings settings,
      @Nullable NodeGrant own,
      SortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> connectors,
      SortedMap<RecordSubjectId, RemoteClusterRoutes> routes) {}

  ClusterSetPlanner(HostNetworkSettings config) {
    this.config = config;
  }

  /** Returns the plan with the resources for other clusters, or the same plan if there are none. */
  NodeNetworkPlan addTo(NodeNetworkPlan plan, TrustedFabricView view) {
    var settings = view.fabricSettings();
    if (settings == null || !view.clusterSet().failsClosed()) {
      reset();
      return plan;
    }
    var routes = new TreeMap<RecordSubjectId, RemoteClusterRoutes>();
    if (!plan.cloud().connectorAddresses().isEmpty()) {
      settings
          .connectors()
          .keySet()
          .forEach(connector -> routes.put(connector, view.clusterRoutes(connector)));
    }
    var connectors = new TreeMap<>(view.cloudGrants());
    connectors.values().removeIf(grant -> !grant.payload().isConnector());
    var own = plan.ownAddress() == null ? null : view.nodeGrant(plan.self());
    var next =
        new Inputs(
            plan.self(),
            view.clusterSet(),
            view.clusterSetRules().exposedCidrs(),
            settings,
            own,
            connectors,
            routes);
    if (resources == null || !next.equals(inputs)) {
      resources = new ClusterSetHostResources(next, config);
    }
    inputs = next;
    resources.update(view.grants());
    var merged = merge(plan, resources);
    if (result == null || !merged.equals(result)) {
      result = merged;
    }
    return result;
  }

  void reset() {
    if (resources != null) {
      inputs = null;
      resources = null;
      result = null;
      ip = new IncrementalMapUnion<>();
      filter = new IncrementalMapUnion<>();
    }
  }

  private NodeNetworkPlan merge(NodeNetworkPlan plan, ClusterSetHostResources added) {
    var allFilter = filter.of(plan.filter(), added.filter());
    for (var planned : NodeNetworkPlan.ofType(plan.filter(), FixedRules.class)) {
      if (planned.resource() instanceof FixedRules rules) {
        var extended = rules.inClusterSet(added.hasOverlay(), added.translation());
        allFilter =
            allFilter
                .with(rules.key(), null)
                .with(extended.key(), new PlannedHostResource<>(extended, planned.reason()));
      }
    }
    return plan.with(ip.of(plan.ip(), added.ip()), allFilter, added.addTo(plan.cloud()));
  }
}
