// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The scopes whose records a node replicates.
 *
 * @param all whether the node replicates every scope, as all nodes except edges do; {@code scopes}
 *     is then empty
 * @param unlisted the Communities whose members' scopes are replicated without being in {@code
 *     scopes}, which then contains {@link #MEMBERS}
 */
public record ReplicationSubscriptions(
    boolean all, SortedSet<ReplicationScope> scopes, List<Community> unlisted) {
  /** Represents the scopes of all members of a node's Communities. It has no records. */
  public static final ReplicationScope MEMBERS = new ReplicationScope.OfCommunity("*");

  /** The number of members whose scopes an edge lists, which takes two datagrams. */
  private static final int MAX_LISTED_MEMBERS = 256;

  public static final ReplicationSubscriptions ALL =
      new ReplicationSubscriptions(true, Collections.emptySortedSet(), List.of());
  public static final ReplicationSubscriptions NONE = of(Collections.emptySortedSet());

  public ReplicationSubscriptions {
    scopes = Collections.unmodifiableSortedSet(all ? new TreeSet<>() : new TreeSet<>(scopes));
  }

  public static ReplicationSubscriptions of(Collection<? extends ReplicationScope> scopes) {
    return new ReplicationSubscriptions(false, new TreeSet<>(scopes), List.of());
  }

  /** Returns the scopes that {@code self} must replicate according to the view. */
  static ReplicationSubscriptions of(RecordSubjectId self, TrustedFabricView view) {
    var own = view.nodeGrant(self);
    var scopes = new TreeSet<ReplicationScope>();
    scopes.add(new ReplicationScope.Fabric());
    var nodes = new TreeSet<RecordSubjectId>();
    nodes.add(self);
    var settings = view.fabricSettings();
    if (settings != null) {
      nodes.addAll(settings.connectors().keySet());
    }
    var communities = view.communitiesOf(self);
    var unlisted =
        communities.stream().mapToInt(each -> each.members().size()).sum() > MAX_LISTED_MEMBERS
            ? communities
            : List.<Community>of();
    if (own != null) {
      if (!own.isEdge()) {
        return ALL;
      }
      scopes.add(new ReplicationScope.Site(own.site()));
      scopes.addAll(ReplicationScope.OfService.SHARDS);
      var rules = view.clusterSetRules();
      scopes.addAll(rules.subscriptions(scope -> rules.edgeMayRead(own, scope)));
      nodes.addAll(own.backbone());
      RecordReadPermissions.listedAuthorities(view).forEach(nodes::add);
      // Scanning thousands of members for each received record would be quadratic.
      (unlisted.isEmpty() ? view.grants() : view.cloudGrants())
          .forEach((candidate, other) -> {
            if (other.payload().site().equals(own.site())
                || (other.payload().hasAuthority()
                    && RecordReadPermissions.isSeparateAuthority(candidate, view))) {
              nodes.add(candidate);
            }
          });
      own.communities().forEach(name -> scopes.add(new ReplicationScope.OfCommunity(name)));
      if (unlisted.isEmpty()) {
        communities.forEach(each -> nodes.addAll(each.members()));
      } else {
        scopes.add(MEMBERS);
      }
    }
    nodes.forEach(node -> scopes.add(new ReplicationScope.OfNode(node)));
    return new ReplicationSubscriptions(false, scopes, unlisted);
  }

  public boolean covers(ReplicationScope scope) {
    return all
        || scopes.contains(scope)
        || (scope instanceof ReplicationScope.OfNode(var node)
            && Community.anyLists(unlisted, node));
  }
}
