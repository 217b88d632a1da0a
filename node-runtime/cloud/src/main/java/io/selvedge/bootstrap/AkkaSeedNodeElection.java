// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.Set;

/**
 * Elects the cloud node that forms the Akka cluster when no responding node is a member of one. All
 * nodes are identified by their fabric addresses.
 *
 * @param known the cloud nodes from the records and the configuration, including this node
 * @param running the cloud nodes whose pods are running; empty if Kubernetes gives no information
 * @param responding the cloud nodes that respond to probes, including this node
 */
record AkkaSeedNodeElection(
    IpAddress self, Set<IpAddress> known, Set<IpAddress> running, Set<IpAddress> responding) {
  /** The time to wait for cloud nodes that are expected but do not respond. */
  static final Duration PEER_TIMEOUT = Duration.ofSeconds(3);

  /**
   * The time in which a majority elsewhere would have formed a cluster, which the journal shows.
   */
  static final Duration MAJORITY_TIMEOUT = Duration.ofMinutes(2);

  /**
   * Returns whether this node should form the Akka cluster, which requires the lowest address among
   * the responding cloud nodes.
   *
   * <p>If no majority of the cloud nodes responds, this node must also have the lowest of all known
   * addresses, or wait much longer. Otherwise a node on the minority side of a network partition
   * could take the right to form the cluster, and the majority could not form one.
   */
  boolean isElected(Duration waited) {
    // Trust the list of running pods only if it includes this node. Otherwise the label
    // selector has matched unrelated pods.
    var expected = running.contains(self) ? running : known;
    return isLowestOf(responding)
        && (isLowestOf(known)
            || 2 * responding.size() > known.size()
            || waited.compareTo(MAJORITY_TIMEOUT) >= 0)
        && (responding.containsAll(expected) || waited.compareTo(PEER_TIMEOUT) >= 0);
  }

  private boolean isLowestOf(Set<IpAddress> nodes) {
    return nodes.stream().allMatch(node -> self.compareTo(node) <= 0);
  }
}
