// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.Problem;
import io.selvedge.node.status.FabricHealthSummary;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The result of {@link HealthModel}. Commands, conditions, alerts, the history and the console only
 * format it.
 *
 * @param state healthy if no problem is an error; the rejections do not count
 * @param problems one problem for each cause, errors first
 * @param rejections the parts of the desired state that were not accepted, if the queried node
 *     reads the manifests
 * @param communities the members of each Community, according to the queried node
 */
public record FabricHealth(
    NodeHealth.State state,
    List<NodeHealth> nodes,
    List<Site> sites,
    List<FabricProblem> problems,
    List<Problem> rejections,
    List<RemoteClusterReport> clusters,
    Map<String, List<String>> communities) {

  public static final FabricHealth EMPTY = HealthModel.evaluate(HealthModelInputs.NONE);

  /**
   * The health of a site.
   *
   * @param health the state that all its nodes have, or degraded if they differ
   * @param online the number of nodes that are neither offline nor unknown
   */
  public record Site(String name, NodeHealth.State health, int online, List<String> nodes) {}

  /** Adds the facts that commands display together with the health. */
  public FabricHealth with(
      List<RemoteClusterReport> remoteClusters, Map<String, List<String>> members) {
    return new FabricHealth(state, nodes, sites, problems, rejections, remoteClusters, members);
  }

  /** Returns only some nodes, with the problems that concern them. */
  FabricHealth only(Set<String> names) {
    var concerning = problems.stream().filter(each -> names.stream().anyMatch(each::concerns));
    return new FabricHealth(
        state,
        nodes.stream().filter(node -> names.contains(node.node())).toList(),
        sites.stream().filter(site -> !Collections.disjoint(site.nodes(), names)).toList(),
        concerning.toList(),
        rejections.stream()
            .filter(each -> names.contains(each.subject().replace("nodes/", "")))
            .toList(),
        List.of(),
        Map.of());
  }

  public SortedMap<String, NodeHealth> nodesByName() {
    var byName = new TreeMap<String, NodeHealth>();
    nodes.forEach(node -> byName.put(node.node(), node));
    return byName;
  }

  public FabricHealthSummary summary() {
    var unhealthy = new TreeMap<String, String>();
    nodes.stream()
        .filter(node -> node.state() != NodeHealth.State.HEALTHY)
        .forEach(node -> unhealthy.put(node.node(), node.state().toString()));
    return new FabricHealthSummary(
        unhealthy,
        nodes.stream().filter(NodeHealth::responded).map(NodeHealth::node).toList(),
        problems.stream().map(FabricProblem::toProblem).toList());
  }

  /** Returns the problems and the rejections, as a terminal shows them. */
  public List<Problem> allProblems() {
    return Stream.concat(problems.stream().map(FabricProblem::toProblem), rejections.stream())
        .toList();
  }

  /** Returns the first error or rejection, or an empty string if there is none. */
  public String firstError() {
    return allProblems().stream()
        .filter(Problem::isError)
        .map(Problem::message)
        .findFirst()
        .orElse("");
  }
}
