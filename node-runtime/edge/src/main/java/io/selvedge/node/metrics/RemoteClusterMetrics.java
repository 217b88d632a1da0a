// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.metrics;

import io.selvedge.explain.RemoteClusterStatus;
import io.selvedge.explain.RemoteClusterStatus.Membership;
import io.selvedge.model.EnumNames;
import io.selvedge.model.RemoteClusterRoutes.State;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.RemoteClusterEdgePath;
import io.selvedge.replication.service.ImportedServices;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Renders the metrics about remote clusters. A node outside a cluster set has no samples. */
final class RemoteClusterMetrics {
  private RemoteClusterMetrics() {}

  static void write(PrometheusWriter text, NodeStatusRegistry statusRegistry, Instant now) {
    var state = statusRegistry.viewAndPlan();
    var all =
        state == null
            ? List.<RemoteClusterStatus>of()
            : RemoteClusterStatus.ofNode(
                    state.view(), state.self(), statusRegistry.clusters().paths())
                .values();
    var joined = all.stream().filter(each -> each.route() != null).toList();
    text.family(Metric.CLUSTER_REACHABLE);
    joined.forEach(each -> text.add(each.state() != State.DOWN, each.name()));
    text.family(Metric.CLUSTER_EDGES);
    for (var path : statusRegistry.clusters().paths().values()) {
      if (!path.edges().isEmpty()) {
        long direct = path.edges().stream().filter(RemoteClusterEdgePath::isDirect).count();
        text.add(direct, path.name(), "direct");
        text.add(path.edges().size() - direct, path.name(), "relay");
      }
    }
    text.family(Metric.CLUSTER_PATH);
    for (var cluster : joined) {
      for (var path : State.values()) {
        text.add(cluster.state() == path, cluster.name(), EnumNames.lower(path));
      }
    }
    text.family(Metric.CLUSTER_DATA_AGE_SECONDS);
    joined.forEach(each ->
        Stream.ofNullable(each.dataAge(now))
            .forEach(age -> text.add(age.toSeconds(), each.name())));
    text.family(Metric.CLUSTER_UNTRUSTED);
    all.stream()
        .filter(each -> each.membership() != Membership.JOINED)
        .forEach(each -> text.add(1, each.name(), EnumNames.lower(each.membership())));
    services(text, statusRegistry, joined);
    text.family(Metric.CLUSTER_REJECTED_TOTAL);
    statusRegistry
        .clusterRejections()
        .counts()
        .forEach((cluster, counts) ->
            counts.forEach((reason, count) -> text.add(count, cluster, EnumNames.kebab(reason))));
  }

  private static void services(
      PrometheusWriter text, NodeStatusRegistry statusRegistry, List<RemoteClusterStatus> joined) {
    var inputs = statusRegistry.serviceState().inputs();
    text.family(Metric.CLUSTER_IMPORTED_SERVICES);
    if (inputs != null) {
      var imports = new ImportedServices(inputs.view(), inputs.exports());
      joined.forEach(each -> text.add(imports.count(each.name()), each.name()));
    }
    text.family(Metric.CLUSTER_EXPORTED_SERVICES);
    var own = inputs == null ? null : inputs.view().nodeGrant(inputs.plan().self());
    if (inputs != null
        && own != null
        && own.isConnector()
        && inputs.view().clusterSet().isMember()) {
      text.add(
          inputs
              .exports()
              .of(inputs.view().clusterSet().self(), own.name())
              .names()
              .distinct()
              .count());
    }
  }
}
