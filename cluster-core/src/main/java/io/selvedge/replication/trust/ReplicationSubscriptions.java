// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The scopes whose records a node replicates.
 *
 * @param all whether the node replicates every scope, as all nodes except edges do; {@code scopes}
 *     is then empty
 */
public record ReplicationSubscriptions(boolean all, SortedSet<ReplicationScope> scopes) {
  public static final ReplicationSubscriptions ALL =
      new ReplicationSubscriptions(true, Collections.emptySortedSet());
  public static final ReplicationSubscriptions NONE = of(Collections.emptySortedSet());

  public ReplicationSubscriptions {
    scopes = Collections.unmodifiableSortedSet(all ? new TreeSet<>() : new TreeSet<>(scopes));
  }

  public static ReplicationSubscriptions of(Collection<? extends ReplicationScope> scopes) {
    return new ReplicationSubscriptions(false, new TreeSet<>(scopes));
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
      view.grants()
          .forEach((candidate, other) -> {
            if (other.payload().site().equals(own.site())
                || RecordReadPermissions.isSeparateAuthority(candidate, view)) {
              nodes.add(candidate);
            }
          });
      for (var name : own.communities()) {
        scopes.add(new ReplicationScope.OfCommunity(name));
        var community = view.communities().get(name);
        if (community != null) {
          nodes.addAll(community.payload().members());
        }
      }
    }
    nodes.forEach(node -> scopes.add(new ReplicationScope.OfNode(node)));
    return of(scopes);
  }

  public boolean covers(ReplicationScope scope) {
    return all || scopes.contains(scope);
  }
}
