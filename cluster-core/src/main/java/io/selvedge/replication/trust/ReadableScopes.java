// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import java.util.Collections;
import java.util.function.Predicate;

/**
 * The scopes that a node's grant authorizes it to read, which include all scopes that it subscribes
 * to. Scopes are checked individually instead of being listed, because a connector serves thousands
 * of nodes.
 *
 * @param all whether the node may read every scope, in which case {@code scopes} need not be
 *     evaluated
 */
public record ReadableScopes(boolean all, Predicate<Scope> scopes) {
  public static final ReadableScopes ALL = new ReadableScopes(true, _ -> true);
  private static final ReadableScopes NONE = new ReadableScopes(false, _ -> false);

  static ReadableScopes of(Subject node, View view) {
    var own = view.nodeGrant(node);
    if (own == null) {
      return NONE;
    }
    return own.isEdge() ? new ReadableScopes(false, scope -> mayRead(node, own, scope, view)) : ALL;
  }

  public boolean covers(Scope scope) {
    return all || scopes.test(scope);
  }

  private static boolean mayRead(Subject node, NodeGrant own, Scope scope, View view) {
    return switch (scope) {
      case Scope.Fabric() -> true;
      case Scope.Site(var site) -> own.site().equals(site);
      case Scope.OfCommunity(var name) -> own.communities().contains(name);
      case Scope.ClusterSet _, Scope.OfMemberCluster _, Scope.OfExports _ ->
          view.clusterSetRules().edgeMayRead(own, scope);
      case Scope.OfService _ -> scope.isServiceShard();
      case Scope.OfNode(var other) ->
          other.equals(node)
              || own.backbone().contains(other)
              || sharesSiteOrCommunity(own, other, view)
              || isConnector(other, view)
              || isSeparateAuthority(other, view);
    };
  }

  /**
   * Returns whether the other node shares a site or Community with this grant. Both the other
   * node's grant and the Community records are checked, because an edge does not store all
   * Communities of its peers.
   */
  private static boolean sharesSiteOrCommunity(NodeGrant own, Subject other, View view) {
    var grant = view.nodeGrant(other);
    return (grant != null
            && (grant.site().equals(own.site())
                || !Collections.disjoint(grant.communities(), own.communities())))
        || own.communities().stream().anyMatch(name -> lists(name, other, view));
  }

  private static boolean lists(String community, Subject node, View view) {
    var record = view.communities().get(community);
    return record != null && record.payload().members().contains(node);
  }

  /**
   * Returns whether the node runs the authority although no connector does. Edges need the grant of
   * such a node to send it reports and to answer its queries. They first receive that grant when
   * they enroll.
   */
  static boolean isSeparateAuthority(Subject node, View view) {
    var settings = view.fabricSettings();
    return settings != null
        && hasAuthority(node, view)
        && settings.connectors().keySet().stream()
            .noneMatch(connector -> hasAuthority(connector, view));
  }

  private static boolean hasAuthority(Subject node, View view) {
    var grant = view.nodeGrant(node);
    return grant != null && grant.hasAuthority();
  }

  private static boolean isConnector(Subject node, View view) {
    var settings = view.fabricSettings();
    return settings != null && settings.connectors().containsKey(node);
  }
}
