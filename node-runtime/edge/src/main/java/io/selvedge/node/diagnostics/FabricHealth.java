// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Problem;
import io.selvedge.model.Subject;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.replication.trust.View;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The health of the fabric, from one query of all nodes. Commands, conditions and the console only
 * format it.
 *
 * @param nodes the result of every node that has joined, after failed tunnels were attributed to
 *     the nodes that cause them
 * @param problems the problems that belong to no single node
 * @param rejections the parts of the desired state that were not accepted, if the queried node
 *     reads the manifests
 * @param communities the members of each Community, according to the queried node
 */
public record FabricHealth(
    List<NodeCheckResult> nodes,
    List<Problem> problems,
    List<Problem> rejections,
    List<RemoteClusterReport> clusters,
    Map<String, List<String>> communities) {
  public static final FabricHealth EMPTY =
      new FabricHealth(List.of(), List.of(), List.of(), List.of(), Map.of());

  private static final int MAX_LISTED_NODES = 5;

  /** Evaluates the results that the nodes have reported about themselves. */
  static FabricHealth of(
      StatusRegistry statusRegistry,
      View view,
      List<NodeCheckResult> results,
      List<Problem> rejections) {
    var settings = view.fabricSettings();
    var connectors =
        settings == null ? List.<String>of() : names(view, settings.connectors().keySet());
    var culprits = new FaultyNodeFinder(results, Set.copyOf(connectors));
    var attributed = results.stream().map(culprits::attribute).toList();
    var sites = new OfflineSites(view, statusRegistry.offlineEdges(), attributed);
    var nodes =
        attributed.stream()
            .map(sites::apply)
            .sorted(Comparator.comparing(NodeCheckResult::node))
            .toList();
    var online = nodes.stream().filter(node -> !node.isOffline()).toList();
    var problems = new ArrayList<Problem>();
    if (online.stream().allMatch(node -> node.health() == PathHealth.HEALTHY && node.current())
        && !online.stream().allMatch(NodeCheckResult::passes)) {
      problems.add(
          Problem.error("not all tunnels are healthy", "run 'selvedge doctor' on a cloud node")
              .withCode(NodeCheckResult.TUNNEL));
    }
    problems.addAll(sites.problems());
    var clusters = RemoteClusterReport.ofFabric(statusRegistry);
    clusters.forEach(cluster -> cluster.toProblem().ifPresent(problems::add));
    problems.addAll(PolicyEnforcementGaps.of(statusRegistry, view, results));
    var communities = new LinkedHashMap<String, List<String>>();
    view.communities()
        .keySet()
        .forEach(name -> communities.put(name, names(view, view.members(name))));
    return new FabricHealth(nodes, problems, rejections, clusters, communities);
  }

  private static List<String> names(View view, Collection<Subject> nodes) {
    return nodes.stream()
        .flatMap(node -> Stream.ofNullable(view.grant(node)))
        .map(grant -> grant.payload().name())
        .toList();
  }

  /** Returns the results and the problems of some nodes, which belong to the given site. */
  FabricHealth only(Set<String> names, String site) {
    return new FabricHealth(
        nodes.stream().filter(node -> names.contains(node.node())).toList(),
        problems.stream()
            .filter(each ->
                each.subject().equals("sites/" + site)
                    && nodes.stream()
                        .anyMatch(node -> node.isOffline() && names.contains(node.node())))
            .toList(),
        rejections.stream()
            .filter(each -> names.stream().anyMatch(name -> each.subject().equals("nodes/" + name)))
            .toList(),
        List.of(),
        Map.of());
  }

  public SortedMap<String, NodeCheckResult> nodesByName() {
    var byName = new TreeMap<String, NodeCheckResult>();
    nodes.forEach(node -> byName.put(node.node(), node));
    return byName;
  }

  /**
   * Returns the problems of the nodes, the fabric and the desired state. Each message names its
   * subject.
   */
  public List<Problem> allProblems() {
    var all = new ArrayList<Problem>();
    var shared = problems.stream().map(Problem::message).collect(Collectors.toSet());
    for (var node : nodes) {
      if (node.isOffline()) {
        continue;
      }
      if (!node.responded()) {
        all.add(Problem.error(node.queryFailure()).withCode("unresponsive").aboutNode(node.node()));
        continue;
      }
      var own = new ArrayList<Problem>();
      if (!node.current()) {
        own.add(
            Problem.error(
                    "the node has not applied the latest records yet; this is normal for a few"
                        + " seconds after a change")
                .withCode("outdated"));
      }
      if (node.reason() == LocalNodeHealth.Reason.TUNNELS) {
        own.add(Problem.error(node.cause()).withCode(NodeCheckResult.TUNNEL));
      }
      own.addAll(node.problems());
      own.stream()
          .filter(each -> !shared.contains(each.message()))
          .forEach(each -> all.add(each.withPrefix(node.node() + ": ").aboutNode(node.node())));
    }
    all.addAll(problems);
    all.addAll(rejections);
    return all;
  }

  /** Summarizes the first error, or returns an empty string if the fabric is healthy. */
  public String firstError() {
    var failing =
        nodes.stream()
            .filter(node -> !node.isOffline() && (!node.passes() || !node.current()))
            .map(NodeCheckResult::node)
            .toList();
    if (!failing.isEmpty()) {
      return "the checks do not pass on "
          + (failing.size() > MAX_LISTED_NODES
              ? failing.size() + " nodes"
              : String.join(", ", failing));
    }
    return Stream.concat(rejections.stream(), problems.stream())
        .filter(Problem::isError)
        .map(Problem::toString)
        .findFirst()
        .orElse("");
  }

  /**
   * Returns the nodes that do not respond and that a peer cannot reach. A peer that is starting, or
   * is broken and reaches no node at all, is no evidence.
   */
  public Set<String> offlineNodes() {
    return unreachable(nodes);
  }

  static Set<String> unreachable(List<NodeCheckResult> nodes) {
    var unreachable =
        nodes.stream()
            .filter(node -> node.reason() != LocalNodeHealth.Reason.STARTING)
            .filter(node -> !node.isCulprit() || node.healthy() > 0)
            .flatMap(node -> node.unresponsive().stream())
            .collect(Collectors.toSet());
    return nodes.stream()
        .filter(
            node -> node.isOffline() || (!node.responded() && unreachable.contains(node.node())))
        .map(NodeCheckResult::node)
        .collect(Collectors.toSet());
  }
}
