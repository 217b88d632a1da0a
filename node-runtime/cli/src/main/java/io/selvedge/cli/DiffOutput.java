// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.ProposedManifestChange.SelectionChange;
import io.selvedge.dryrun.DryRunResult;
import io.selvedge.dryrun.DryRunResult.ChangeKind;
import io.selvedge.dryrun.DryRunResult.HostResourceChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The effect of a manifest change, from {@code selvedge diff}.
 *
 * @param filterPairs the pairs of nodes whose pods would be allowed or forbidden to communicate
 * @param connections the connections that network policies would allow (add) or block (remove)
 * @param resources the changes on each host; empty without --plan
 * @param connectionsComplete whether all connections were compared
 * @param problems the parts of the desired state that the authority would reject
 */
record DiffOutput(
    List<SelectionChange> selections,
    List<Node> nodes,
    List<Tunnel> tunnels,
    List<NodePairFirewallRule> filterPairs,
    List<Connection> connections,
    List<ChangedResource> resources,
    boolean connectionsComplete,
    List<String> policyNotes,
    List<String> problems) {
  /** A changed node. The change takes effect only if the node is enrolled. */
  record Node(ChangeKind action, String name, String message, boolean enrolled) {}

  record Tunnel(ChangeKind action, List<String> ends, String why) {}

  /** A firewall rule between two nodes, with the pod CIDRs of each end. */
  record NodePairFirewallRule(
      ChangeKind action, List<String> ends, List<String> pods, String why) {}

  record Connection(
      ChangeKind action, List<String> from, List<String> to, String ports, String why) {}

  /** A tunnel, route or rule on one host, with the records that cause the change. */
  record ChangedResource(
      ChangeKind action,
      String node,
      String part,
      String resource,
      String why,
      List<String> records) {}

  static DiffOutput of(
      DryRunResult forecast,
      Map<String, List<HostResourceChange>> plans,
      List<SelectionChange> selections) {
    var resources = new ArrayList<ChangedResource>();
    plans.forEach((node, changes) ->
        changes.forEach(each ->
            resources.add(
                new ChangedResource(
                    each.action(),
                    node,
                    each.part(),
                    each.resource(),
                    each.reason(),
                    each.records()))));
    return new DiffOutput(
        selections,
        forecast.nodes().stream()
            .map(each ->
                new Node(
                    each.action(),
                    each.name(),
                    each.description(),
                    !forecast.unenrolled().contains(each.name())))
            .toList(),
        forecast.tunnels().stream()
            .map(each -> new Tunnel(each.action(), List.of(each.low(), each.high()), each.reason()))
            .toList(),
        forecast.pairs().stream()
            .map(each ->
                new NodePairFirewallRule(
                    each.action(),
                    List.of(each.low(), each.high()),
                    List.of(each.lowPods(), each.highPods()),
                    each.reason()))
            .toList(),
        forecast.policies().changes().stream()
            .map(each ->
                new Connection(
                    each.action(), each.clients(), each.servers(), each.ports(), each.reason()))
            .toList(),
        resources,
        forecast.policies().complete(),
        forecast.policies().notes(),
        List.copyOf(forecast.problems()));
  }
}
