// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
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
public record ScopeSubscriptions(boolean all, SortedSet<Scope> scopes) {
  public static final ScopeSubscriptions ALL =
      new ScopeSubscriptions(true, Collections.emptySortedSet());
  public static final ScopeSubscriptions NONE = of(Collections.emptySortedSet());

  public ScopeSubscriptions {
    scopes = Collections.unmodifiableSortedSet(all ? new TreeSet<>() : new TreeSet<>(scopes));
  }

  public static ScopeSubscriptions of(Collection<? extends Scope> scopes) {
    return new ScopeSubscriptions(false, new TreeSet<>(scopes));
  }

  /** Returns the scopes that {@code self} must replicate according to the view. */
  static ScopeSubscriptions of(Subject self, View view) {
    var own = view.nodeGrant(self);
    var scopes = new TreeSet<Scope>();
    scopes.add(new Scope.Fabric());
    var nodes = new TreeSet<Subject>();
    nodes.add(self);
    var settings = view.fabricSettings();
    if (settings != null) {
      nodes.addAll(settings.connectors().keySet());
    }
    if (own != null) {
      if (!own.isEdge()) {
        return ALL;
      }
      scopes.add(new Scope.Site(own.site()));
      scopes.addAll(Scope.OfService.SHARDS);
      var rules = view.clusterSetRules();
      scopes.addAll(rules.subscriptions(scope -> rules.edgeMayRead(own, scope)));
      nodes.addAll(own.backbone());
      view.grants()
          .forEach((candidate, other) -> {
            if (other.payload().site().equals(own.site())
                || ReadableScopes.isSeparateAuthority(candidate, view)) {
              nodes.add(candidate);
            }
          });
      for (var name : own.communities()) {
        scopes.add(new Scope.OfCommunity(name));
        var community = view.communities().get(name);
        if (community != null) {
          nodes.addAll(community.payload().members());
        }
      }
    }
    nodes.forEach(node -> scopes.add(new Scope.OfNode(node)));
    return of(scopes);
  }

  public boolean covers(Scope scope) {
    return all || scopes.contains(scope);
  }
}
