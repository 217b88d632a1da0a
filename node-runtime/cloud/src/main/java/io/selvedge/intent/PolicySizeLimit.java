// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.LabelSelector.Requirement;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.PodIdentity.NamedPort;
import io.selvedge.model.PodSelector;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Estimates the encoded size of policies, labels and ports, in bytes. Every node stores every
 * policy, and the labels and ports of a pod must fit into one record.
 */
public final class PolicySizeLimit {
  public static final int MAX_POLICY_BYTES = 128_000;

  /** The limit for all NetworkPolicies of one namespace together. */
  static final int MAX_NAMESPACE_BYTES = 512_000;

  /**
   * The limit for the labels and named ports of one object that the authority stores. It exceeds
   * {@link #MAX_LABEL_BYTES}, because the labels that no policy refers to are removed later.
   */
  private static final int MAX_STORED_LABEL_BYTES = 32_000;

  /** The limit for the labels and named ports of one pod, or the labels of one namespace. */
  static final int MAX_LABEL_BYTES = 4_000;

  /** The size of the tags and lengths around one nested message. */
  private static final int OVERHEAD = 8;

  private PolicySizeLimit() {}

  public static int size(NetworkPolicy policy) {
    int size = 4 * OVERHEAD + policy.id().length() + size(policy.subject());
    for (var rules : policy.rules().values()) {
      for (var rule : rules) {
        size += OVERHEAD + rule.name().getBytes(StandardCharsets.UTF_8).length;
        size += rule.peers().stream().mapToInt(PolicySizeLimit::size).sum();
        for (var port : rule.ports()) {
          size +=
              OVERHEAD + (port instanceof Port.NamedContainerPort(_, var name) ? name.length() : 6);
        }
      }
    }
    return size;
  }

  private static int size(Peer peer) {
    return switch (peer) {
      case Peer.PodSelectorPeer(var selector) -> size(selector);
      case Peer.CidrPeer(var cidr, var except) ->
          OVERHEAD + (1 + except.size()) * (OVERHEAD + cidr.base().bits() / Byte.SIZE);
      case Peer.UnsupportedPeer(var field) -> OVERHEAD + field.length();
    };
  }

  private static int size(PodSelector selector) {
    return 2 * OVERHEAD
        + requirements(selector)
            .mapToInt(each ->
                OVERHEAD
                    + each.key().length()
                    + each.values().stream().mapToInt(value -> 2 + value.length()).sum())
            .sum();
  }

  static Stream<Requirement> requirements(PodSelector selector) {
    return Stream.concat(
        selector.namespaces().requirements().stream(), selector.pods().requirements().stream());
  }

  /** Returns whether the authority may store the labels and named ports of one object. */
  public static boolean canStore(Map<String, String> labels, List<NamedPort> ports) {
    return size(labels, ports) <= MAX_STORED_LABEL_BYTES;
  }

  /** Returns whether the nodes may receive the labels and named ports of one object. */
  static boolean fits(Map<String, String> labels, List<NamedPort> ports) {
    return size(labels, ports) <= MAX_LABEL_BYTES;
  }

  private static int size(Map<String, String> labels, List<NamedPort> ports) {
    int size = 0;
    for (var label : labels.entrySet()) {
      size += OVERHEAD + label.getKey().length() + label.getValue().length();
    }
    for (var port : ports) {
      size += 2 * OVERHEAD + port.name().length();
    }
    return size;
  }
}
