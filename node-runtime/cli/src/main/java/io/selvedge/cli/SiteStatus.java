// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus.NodeHealthPeriod;
import io.selvedge.api.StatusReply;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The state of a site according to the audit log.
 *
 * @param health the health that all its nodes have, or {@code degraded} if they differ
 * @param online the number of nodes that have connected and are not offline
 * @param since the last change in the health of a node
 */
record SiteStatus(
    String name, String health, int online, Instant since, String region, List<String> nodes) {
  static List<SiteStatus> of(StatusReply status) {
    return status.nodes().stream()
        .collect(Collectors.groupingBy(StatusReply.Node::site))
        .entrySet()
        .stream()
        .map(SiteStatus::of)
        .toList();
  }

  private static SiteStatus of(Map.Entry<String, List<StatusReply.Node>> site) {
    var nodes = site.getValue();
    var periods =
        nodes.stream()
            .map(node ->
                node.health() != null
                    ? node.health()
                    : new NodeHealthPeriod("unknown", null, node.since(), null))
            .toList();
    var states = periods.stream().map(NodeHealthPeriod::state).toList();
    return new SiteStatus(
        site.getKey(),
        states.stream().allMatch(states.getFirst()::equals) ? states.getFirst() : "degraded",
        nodes.size()
            - Collections.frequency(states, NodeHealthPeriod.OFFLINE)
            - Collections.frequency(states, "unknown"),
        Collections.max(periods.stream().map(NodeHealthPeriod::since).toList()),
        nodes.getFirst().region(),
        nodes.stream().map(StatusReply.Node::name).toList());
  }
}
