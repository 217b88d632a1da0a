// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.TextFormatting;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Warns about nodes that have no edge or connector label. Such nodes are treated as cloud nodes,
 * like ordinary Kubernetes nodes, which may be unintended.
 */
final class UnlabelledNodeWarning {
  private static final int MAX_LISTED_NODES = 10;

  private UnlabelledNodeWarning() {}

  /**
   * Returns a warning that lists the unlabeled nodes that a change adds, or an empty list if there
   * are none.
   */
  static List<String> warnings(Collection<NodeIntent> before, Collection<NodeIntent> after) {
    var names = names(after);
    names.removeAll(names(before));
    if (names.isEmpty()) {
      return List.of();
    }

    return List.of(
        "these nodes have no %s label and are treated as cloud nodes: %s"
            .formatted(
                NodeManifestParser.EDGE, TextFormatting.abbreviate(names, MAX_LISTED_NODES)));
  }

  private static SortedSet<String> names(Collection<NodeIntent> nodes) {
    var names = new TreeSet<String>();
    nodes.stream()
        .filter(node -> !node.roles().contains(NodeRole.EDGE))
        .filter(node -> !node.roles().contains(NodeRole.CONNECTOR))
        .forEach(node -> names.add(node.name()));
    return names;
  }
}
