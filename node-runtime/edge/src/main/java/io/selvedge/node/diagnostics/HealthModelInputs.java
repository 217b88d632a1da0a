// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.model.EnumNames;
import io.selvedge.model.Intent;
import io.selvedge.model.Problem;
import io.selvedge.node.status.RolloutReport;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Everything from which {@link HealthModel} decides, at one time.
 *
 * @param nodes the nodes that should exist, sorted by name
 * @param observations the observations, by the name of the observing node
 * @param outages the start of each outage that the audit log has, by node name
 * @param versions the version with which each agent last started, by node name
 * @param problems the problems that belong to no node, such as those of remote clusters
 * @param rejections the parts of the desired state that were not accepted
 */
public record HealthModelInputs(
    List<Node> nodes,
    Map<String, NodeObservation> observations,
    Map<String, Instant> outages,
    Map<String, String> versions,
    List<Problem> problems,
    List<Problem> rejections,
    RolloutReport rollout,
    ConnectorAddresses connectors) {

  /**
   * The host names of the connectors, or else their addresses, and the time of their last change.
   */
  public record ConnectorAddresses(List<String> declared, Instant since) {
    public static final ConnectorAddresses UNKNOWN =
        new ConnectorAddresses(List.of(), Instant.EPOCH);
  }

  public static final HealthModelInputs NONE = recorded(List.of(), Map.of(), Map.of(), Map.of());

  /** A property of a node that affects the meaning of its silence. */
  public enum Trait {
    EDGE,
    CONNECTOR,
    SPARE,
    DRAINING,
    /** The node has the label for expected outages. */
    EXPECTED_OFFLINE,
    NOT_JOINED,
    KUBELET_REACHABLE,
    KUBELET_UNREACHABLE
  }

  /** A node of the desired state. */
  public record Node(String name, String site, Set<Trait> traits) {

    /** Creates a node from the names of its roles. */
    public static Node of(String name, String site, List<String> roles) {
      var traits = EnumSet.of(Trait.EDGE, Trait.CONNECTOR, Trait.SPARE, Trait.DRAINING);
      traits.removeIf(trait -> !roles.contains(EnumNames.lower(trait)));
      return new Node(name, site, traits);
    }

    /** Returns a copy that also has the trait, if the condition holds. */
    public Node with(Trait trait, boolean condition) {
      var all = EnumSet.of(trait);
      all.addAll(traits);
      return condition ? new Node(name, site, all) : this;
    }

    public boolean is(Trait trait) {
      return traits.contains(trait);
    }
  }

  /** Returns the inputs that the audit log has. */
  public static HealthModelInputs recorded(
      List<Node> nodes,
      Map<String, NodeObservation> observations,
      Map<String, Instant> outages,
      Map<String, String> versions) {
    return new HealthModelInputs(
        nodes,
        observations,
        outages,
        versions,
        List.of(),
        List.of(),
        RolloutReport.NONE,
        ConnectorAddresses.UNKNOWN);
  }

  /** Returns a copy whose nodes have the traits that their present labels give them. */
  public HealthModelInputs withLabels(@Nullable Intent intent) {
    var labeled =
        nodes.stream()
            .map(node ->
                node.with(
                    Trait.EXPECTED_OFFLINE,
                    intent != null && intent.isExpectedOffline(node.name())));
    return new HealthModelInputs(
        labeled.toList(),
        observations,
        outages,
        versions,
        problems,
        rejections,
        rollout,
        connectors);
  }
}
