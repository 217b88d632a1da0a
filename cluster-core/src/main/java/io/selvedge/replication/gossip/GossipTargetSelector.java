// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Selects the gossip neighbours to which a new record is pushed immediately. Every recipient
 * forwards the record by the same rule, so a few targets per node reach almost all replicas.
 * Periodic comparisons deliver the record to the rest.
 *
 * <p>The record's writer pushes to all subscribers, if there are not too many. Some subscribers,
 * such as nodes outside the writer's Communities, have no other neighbour that would forward the
 * record to them. Cloud nodes always push to all subscribers.
 */
record GossipTargetSelector(int targets, String site) {
  /**
   * The maximum number of subscribers to which an edge pushes its own record directly. The value is
   * enough for a Community of 100 nodes and the other nodes that replicate their records.
   */
  static final int MAX_BROADCAST = 256;

  /**
   * Selects push targets among the neighbours that replicate the record's scope and did not send
   * it.
   *
   * @param from the sender; null if the record was published locally
   */
  Collection<GossipNeighbour> choose(
      Collection<GossipNeighbour> subscribers,
      @Nullable GossipNeighbour from,
      RandomGenerator random) {
    var candidates = new ArrayList<>(subscribers);
    for (int i = candidates.size() - 1; i > 0; i--) {
      Collections.swap(candidates, i, random.nextInt(i + 1));
    }
    if (candidates.size() <= MAX_BROADCAST && from == null) {
      return candidates;
    }
    boolean fromCloud = from != null && isCloudNode(from);
    return chooseAcrossSites(candidates, fromCloud);
  }

  /**
   * Selects one node in the local site and one cloud node, then one node in each other site, and
   * then any nodes until the target count is reached.
   */
  private Collection<GossipNeighbour> chooseAcrossSites(
      List<GossipNeighbour> candidates, boolean fromCloud) {
    var chosen = new LinkedHashSet<GossipNeighbour>();
    candidates.stream()
        .filter(each -> !isCloudNode(each) && each.info().site().equals(site))
        .findFirst()
        .ifPresent(chosen::add);
    if (!fromCloud) {
      candidates.stream()
          .filter(GossipTargetSelector::isCloudNode)
          .findFirst()
          .ifPresent(chosen::add);
    }
    var sites = new HashSet<String>();
    sites.add(site);
    for (var each : candidates) {
      if (chosen.size() < targets && sites.add(each.info().site())) {
        chosen.add(each);
      }
    }
    for (var each : candidates) {
      if (chosen.size() < targets) {
        chosen.add(each);
      }
    }
    return chosen;
  }

  private static boolean isCloudNode(GossipNeighbour neighbour) {
    return neighbour.info().isConnectorOrAuthority() || neighbour.replicatesAll();
  }
}
