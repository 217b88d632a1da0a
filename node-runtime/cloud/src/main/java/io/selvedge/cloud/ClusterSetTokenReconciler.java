// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.ClusterSetInventoryEntry;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.enrollment.ClusterSetTokenManager;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.join.JoinServerInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides the {@code spec.token} of each Cluster object. A cluster that is not a member gets a
 * token, which is renewed when it expires and removed when it is used. As in FabEdge, a user who
 * empties the field gets a new token.
 */
final class ClusterSetTokenReconciler {
  private final ClusterSetTokenManager invitations;

  /** The value of the field in the previous round, by cluster name. */
  private Map<String, String> previous = Map.of();

  ClusterSetTokenReconciler(ClusterSetTokenManager invitations) {
    this.invitations = invitations;
  }

  /** Returns whether any Cluster object exists or was just deleted. */
  boolean hasWork(Map<String, String> observed) {
    return !observed.isEmpty() || !previous.isEmpty();
  }

  /**
   * Issues and cancels tokens, and returns the fields to change. An empty value removes the field.
   *
   * @param observed the current value of the field in each Cluster object, or an empty string
   */
  SortedMap<String, String> reconcile(
      Map<String, String> observed,
      Map<String, ClusterSetInventoryEntry> clusters,
      JoinServerInfo server,
      Instant now)
      throws IOException {
    for (var before : previous.entrySet()) {
      var value = observed.get(before.getKey());
      var unused =
          value == null || value.isEmpty()
              ? invitations.unused(before.getKey(), server, now)
              : null;
      if (unused != null && (value == null || unused.text().equals(before.getValue()))) {
        invitations.cancel(before.getKey());
      }
    }
    previous = Map.copyOf(observed);
    boolean isMember = clusters.values().stream().anyMatch(each -> each.isHost() && !each.isSelf());
    var changes = new TreeMap<String, String>();
    for (var object : observed.entrySet()) {
      var name = object.getKey();
      var cluster = clusters.get(name);
      var desired = "";
      if (cluster != null && !cluster.isSelf() && !isMember) {
        var token = invitations.unused(name, server, now);
        if (token == null && cluster.stage() != Stage.JOINED && cluster.stage() != Stage.PENDING) {
          token = invitations.inviteUnlessMember(name, server, now);
        }
        desired = token == null ? "" : token.text();
      }
      // A token that Selvedge did not issue is not removed.
      if (!desired.equals(object.getValue())
          && (!desired.isEmpty() || object.getValue().startsWith(ClusterSetToken.PREFIX))) {
        changes.put(name, desired);
      }
    }
    return changes;
  }
}
