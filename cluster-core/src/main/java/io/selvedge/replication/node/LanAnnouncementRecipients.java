// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.IkeKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Determines which nodes may read a node's LAN announcements: the edges in the same site that share
 * a Community with it. A revoked node is excluded as soon as its revocation arrives.
 */
public final class LanAnnouncementRecipients {
  private LanAnnouncementRecipients() {}

  /**
   * Returns the IKE keys of the nodes that may read the node's LAN announcements. Empty if the node
   * is not an edge.
   */
  public static SortedSet<IkeKey> of(RecordSubjectId node, TrustedFabricView view) {
    var keys = new TreeSet<IkeKey>();
    var own = view.nodeGrant(node);
    if (own == null || !own.isEdge()) {
      return keys;
    }
    view.grants()
        .forEach((other, granted) -> {
          var peerGrant = granted.payload();
          if (!other.equals(node)
              && peerGrant.isEdge()
              && peerGrant.site().equals(own.site())
              && !Collections.disjoint(peerGrant.communities(), own.communities())) {
            keys.add(peerGrant.ikeKey());
          }
        });
    return keys;
  }
}
