// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rule by which a Community selects edges.
 *
 * @param splitBy the label whose values divide the edges into separate Communities, which are named
 *     {@code COMMUNITY=VALUE}; empty if the edges form one Community
 */
public record CommunityNodeSelector(LabelSelector selector, String splitBy) {
  /** The selection of a Community that only lists its members. No label has an empty key. */
  public static final CommunityNodeSelector NONE =
      new CommunityNodeSelector(LabelSelector.of(Map.of("", "")), "");

  /** The label that hides a Node from all selections while its deletion is unconfirmed. */
  public static final String DELETED = "selvedge.io/deleted";

  /** The labels that NodeRestriction or the chart's admission policy protects from kubelets. */
  private static final String PROTECTED =
      "(selvedge[.]io|(.+[.])?node-restriction[.]kubernetes[.]io)/.*|node-role[.]kubernetes[.]io/(edge|connector|cloud-agent|selvedge-.*)";

  /** Returns the name of the object that declares a Community, which may result from a split. */
  public static String declaredName(String community) {
    return community.split("=", 2)[0];
  }

  public boolean isNone() {
    return equals(NONE);
  }

  /** Returns the Community that an edge with some labels is in, or null if it is not selected. */
  public @Nullable String communityOf(String declared, Map<String, String> labels) {
    if (!selector.matches(labels) || labels.containsKey(DELETED)) {
      return null;
    }
    if (splitBy.isEmpty()) {
      return declared;
    }
    var value = labels.getOrDefault(splitBy, "");
    return value.isEmpty() ? null : declared + "=" + value;
  }

  /** Returns the keys of the labels on which the selection depends. */
  public Stream<String> keys() {
    return Stream.concat(
            selector.requirements().stream().map(LabelSelector.Requirement::key),
            Stream.of(splitBy))
        .filter(key -> !key.isEmpty())
        .distinct();
  }

  /** Returns a warning if a Kubernetes node can select itself, and otherwise an empty string. */
  public String warning() {
    var labels = keys().filter(key -> !key.matches(PROTECTED)).collect(Collectors.joining(", "));
    return labels.isEmpty()
        ? ""
        : "a stolen edge can join this Community, because a node can change its own label %s; use labels with the prefix selvedge.io/ or node-restriction.kubernetes.io/"
            .formatted(labels);
  }

  @Override
  public String toString() {
    return isNone()
        ? ""
        : (selector.requirements().isEmpty() ? "all edges" : "edges with " + selector.text())
            + (splitBy.isEmpty() ? "" : ", split by " + splitBy);
  }
}
