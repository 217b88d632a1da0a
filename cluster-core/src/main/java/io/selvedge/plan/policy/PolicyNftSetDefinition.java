// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.policy;

import io.selvedge.model.Digests;
import io.selvedge.model.EnumNames;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.PodSelector;
import java.util.ArrayList;
import java.util.List;

/** The definition of a set that compiled rules refer to. Equal definitions share one set. */
sealed interface PolicyNftSetDefinition {
  /**
   * The addresses of the pods that match a selector.
   *
   * @param required {@code MAYBE} to include the pods that may match
   */
  record SelectedPods(PodSelector selector, TriStateMatch required)
      implements PolicyNftSetDefinition {}

  /** The addresses and numbers of a named port, on local pods only or on all known pods. */
  record NamedPorts(Port.NamedContainerPort port, boolean localOnly)
      implements PolicyNftSetDefinition {}

  /** A set that does not depend on any policy. */
  enum PolicyIndependentSet implements PolicyNftSetDefinition {
    /** The pod CIDRs of the nodes whose pods Selvedge attaches. */
    POD_CIDRS,
    /** The addresses in those CIDRs that belong to a node or that a pod claims. */
    CLAIMED,
    /** The claimed addresses of pods whose named ports are unknown. */
    UNKNOWN_PORTS
  }

  /** Returns the name of the set in the packet filter. */
  default String setName() {
    return switch (this) {
      case SelectedPods(var selector, var required) -> {
        var parts = new ArrayList<>(List.of(required.name()));
        for (var labels : List.of(selector.namespaces(), selector.pods())) {
          parts.add(Integer.toString(labels.requirements().size()));
          for (var requirement : labels.requirements()) {
            parts.add(requirement.key());
            parts.add(requirement.operator().name());
            parts.add(Integer.toString(requirement.values().size()));
            parts.addAll(requirement.values());
          }
        }
        yield uniqueName("pods", parts);
      }
      case NamedPorts(var port, var localOnly) ->
          uniqueName(
              localOnly ? "localports" : "ports",
              List.of(port.name(), String.valueOf(port.protocol())));
      case PolicyIndependentSet fixed -> EnumNames.lower(fixed);
    };
  }

  /** Returns a selector that matches at least the pods that can be in the set. */
  default PodSelector selector() {
    return new PodSelector(LabelSelector.ALL, LabelSelector.ALL);
  }

  /**
   * Returns a name for a set or chain. It contains 160 bits of a SHA-256 digest of the parts and
   * their lengths, so the author of a policy cannot cause a collision with another policy.
   */
  static String uniqueName(String prefix, List<String> parts) {
    var text = new StringBuilder();
    parts.forEach(part -> text.append(part.length()).append(':').append(part));
    return prefix + "_" + Digests.sha256Hex(text.toString()).substring(0, 40);
  }
}
