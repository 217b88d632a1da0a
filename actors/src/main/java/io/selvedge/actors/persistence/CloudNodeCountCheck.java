// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.model.ImmutableCopies;
import java.util.SortedSet;

/**
 * Checks that the number of cloud nodes is valid for the journal: either one node runs the
 * authority, or at least three nodes share a PostgreSQL database. Two nodes are not allowed,
 * because a network partition would leave neither with a majority.
 *
 * @param fabric the name of the fabric
 * @param node the name of this node
 * @param cloudNodes the names of all nodes that run the authority, according to the settings or the
 *     records
 * @param elastic whether further nodes may start to use the journal at any time
 */
public record CloudNodeCountCheck(
    String fabric, String node, SortedSet<String> cloudNodes, boolean elastic) {
  public CloudNodeCountCheck(String fabric, String node, SortedSet<String> cloudNodes) {
    this(fabric, node, cloudNodes, false);
  }

  public CloudNodeCountCheck {
    cloudNodes = ImmutableCopies.sortedSet(cloudNodes);
    if (!cloudNodes.contains(node)) {
      throw new IllegalArgumentException(
          "node " + node + " is not one of the cloud nodes " + cloudNodes);
    }
  }

  public boolean isAlone() {
    return cloudNodes.size() == 1 && !elastic;
  }

  /**
   * Throws an exception with the reason if this number of cloud nodes cannot share the given
   * journal.
   */
  public void check(JournalSettings journal) throws JournalException {
    if (!isAlone() && journal instanceof JournalSettings.H2) {
      throw new JournalException(
          ("%s is %s, an H2 file that supports only one cloud node, but there are %d (%s): three or"
                  + " more cloud nodes need a shared PostgreSQL database"
                  + " (postgresql://host:port/database?user=name)")
              .formatted(
                  JournalSettings.FIELD,
                  journal,
                  cloudNodes.size(),
                  String.join(", ", cloudNodes)));
    }
    if (cloudNodes.size() == 2) {
      throw new JournalException(
          "the authority cannot run on exactly two cloud nodes (%s)"
                  .formatted(String.join(", ", cloudNodes))
              + ": after a network partition neither has a majority, so two nodes are less"
              + " available than one; declare one cloud node, or at least three");
    }
  }
}
