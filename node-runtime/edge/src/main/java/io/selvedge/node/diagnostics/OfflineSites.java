// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Problem;
import io.selvedge.node.status.OfflineEdges;
import io.selvedge.replication.trust.View;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Replaces the failed queries and tunnels of offline edges with one problem for each site. */
final class OfflineSites {
  private static final int MAX_LISTED_NODES = 5;

  private final OfflineEdges recorded;
  private final Set<String> offline = new HashSet<>();
  private final Set<String> idleSpares = new HashSet<>();
  private final SortedMap<String, List<String>> edgesBySite = new TreeMap<>();
  private boolean anyEdgeResponds;

  OfflineSites(View view, OfflineEdges recorded, List<NodeCheckResult> results) {
    this.recorded = recorded;
    var unreachable = FabricHealth.unreachable(results);
    var responded = new HashMap<String, Boolean>();
    results.forEach(each -> responded.merge(each.node(), each.responded(), Boolean::logicalOr));
    for (var signed : view.grants().values()) {
      var grant = signed.payload();
      var name = grant.name();
      if (grant.isSpare() && !responded.getOrDefault(name, true)) {
        idleSpares.add(name);
        offline.add(name);
      } else if (grant.isEdge()) {
        edgesBySite.computeIfAbsent(grant.site(), _ -> new ArrayList<>()).add(name);
        if (responded.getOrDefault(name, false)) {
          anyEdgeResponds = true;
        } else if (unreachable.contains(name) || recorded.since().containsKey(name)) {
          offline.add(name);
        }
      }
    }
  }

  NodeCheckResult apply(NodeCheckResult result) {
    if (idleSpares.contains(result.node())) {
      return NodeCheckResult.idleSpare(result.node());
    }
    return offline.contains(result.node())
        ? NodeCheckResult.offline(result.node())
        : result.withoutPeers(offline);
  }

  /**
   * Returns a warning for each site with offline nodes. It is an error instead if no edge is
   * online, or if the outage is not recorded, as for a node that has never connected.
   */
  List<Problem> problems() {
    var problems = new ArrayList<Problem>();
    edgesBySite.forEach((site, edges) -> {
      var nodes = edges.stream().filter(offline::contains).sorted().toList();
      if (nodes.isEmpty()) {
        return;
      }
      var names =
          nodes.size() > MAX_LISTED_NODES ? nodes.size() + " nodes" : String.join(", ", nodes);
      var message =
          nodes.equals(List.of(site))
              ? "node %s is offline".formatted(site)
              : nodes.size() == edges.size()
                  ? "site %s (%s) is offline".formatted(site, names)
                  : "part of site %s (%s) is offline".formatted(site, names);
      message +=
          nodes.stream()
              .map(recorded.since()::get)
              .filter(Objects::nonNull)
              .min(Comparator.<Instant>naturalOrder())
              .map(since -> " since " + since.truncatedTo(ChronoUnit.SECONDS))
              .orElse("");
      var unexpected = nodes.stream().filter(node -> !recorded.expected().contains(node)).toList();
      boolean normal = anyEdgeResponds && recorded.since().keySet().containsAll(unexpected);
      var problem =
          unexpected.isEmpty()
              ? Problem.warning(message + ", as expected")
              : Problem.error(message, "check its power and its connection to the connectors")
                  .withSeverity(normal ? Problem.Severity.WARNING : Problem.Severity.ERROR);
      problems.add(problem.withCode(NodeCheckResult.OFFLINE).withSubject("sites/" + site));
    });
    return problems;
  }
}
