// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The attributes of a pod that network policies evaluate, as the authority reads them from the
 * intent.
 *
 * @param uid empty if the pod's manifest has no UID; the pod is then identified by its name
 * @param addresses the addresses in the pod's status; empty if it has none yet
 */
public record PodIdentity(
    String namespace,
    String name,
    String uid,
    SortedMap<String, String> labels,
    List<NamedPort> ports,
    List<IpAddress> addresses) {
  /**
   * The label that replaces labels and named ports that are too large to publish. Nodes treat the
   * labels and ports of such a pod as unknown, so a pod that sets this label gains no access.
   */
  public static final String OVERSIZED_LABEL = "selvedge.io/labels-omitted";

  public PodIdentity {
    labels = ImmutableCopies.sortedMap(labels);
    ports = List.copyOf(ports);
    addresses = List.copyOf(addresses);
  }

  /** A container port that has a name. */
  public record NamedPort(String name, TransportProtocol protocol, int port) {}

  /** Returns this pod with {@link #OVERSIZED_LABEL} instead of its labels and named ports. */
  public PodIdentity asOversized() {
    var marker = new TreeMap<>(Map.of(OVERSIZED_LABEL, ""));
    return new PodIdentity(namespace, name, uid, marker, List.of(), addresses);
  }

  /** Returns whether the labels and named ports were omitted because of their size. */
  public boolean isOversized() {
    return labels.containsKey(OVERSIZED_LABEL);
  }

  /** Returns {@code namespace/name}. */
  public String id() {
    return namespace + "/" + name;
  }
}
