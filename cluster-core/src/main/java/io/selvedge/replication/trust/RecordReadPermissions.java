// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import java.util.Collections;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The scopes that a node's grant authorizes it to read, which include all scopes that it subscribes
 * to. Scopes are checked individually instead of being listed, because a connector serves thousands
 * of nodes.
 *
 * @param all whether the node may read every scope, in which case {@code scopes} need not be
 *     evaluated
 */
public record RecordReadPermissions(boolean all, Predicate<ReplicationScope> scopes) {
  public static final RecordReadPermissions ALL = new RecordReadPermissions(true, _ -> true);
  private static final RecordReadPermissions NONE = new RecordReadPermissions(false, _ -> false);

  static RecordReadPermissions of(RecordSubjectId node, TrustedFabricView view) {
    var own = view.nodeGrant(node);
    if (own == null) {
      return NONE;
    }
    if (!own.isEdge()) {
      return ALL;
    }
    var communities = view.communitiesOf(own);
    // An edge does not store all Communities of its peers, so the peers' grants count too.
    return new RecordReadPermissions(
        false,
        scope ->
            (scope instanceof ReplicationScope.OfNode(var other)
                    && Community.anyLists(communities, other))
                || mayRead(node, own, scope, view));
  }

  public boolean covers(ReplicationScope scope) {
    return all || scopes.test(scope);
  }

  private static boolean mayRead(
      RecordSubjectId node, NodeGrant own, ReplicationScope scope, TrustedFabricView view) {
    return switch (scope) {
      case ReplicationScope.Fabric() -> true;
      case ReplicationScope.Site(var site) -> own.site().equals(site);
      case ReplicationScope.OfCommunity(var name) -> own.communities().contains(name);
      case ReplicationScope.ClusterSet _,
          ReplicationScope.OfMemberCluster _,
          ReplicationScope.OfExports _ ->
          view.clusterSetRules().edgeMayRead(own, scope);
      // Cloud nodes restrict this further, because only they know the pods of every site.
      case ReplicationScope.OfNamespace _ -> true;
      case ReplicationScope.OfService _ -> scope.isServiceShard();
      case ReplicationScope.OfNode(var other) ->
          other.equals(node)
              || own.backbone().contains(other)
              || sharesSiteOrCommunity(own, view.nodeGrant(other))
              || isConnector(other, view)
              || isSeparateAuthority(other, view)
              || listedAuthorities(view).anyMatch(other::equals);
    };
  }

  private static boolean sharesSiteOrCommunity(NodeGrant own, @Nullable NodeGrant other) {
    return other != null
        && (other.site().equals(own.site())
            || !Collections.disjoint(other.communities(), own.communities()));
  }

  /**
   * Returns whether the node runs the authority although no connector does. Edges need the grant of
   * such a node to send it reports and to answer its queries. They first receive that grant when
   * they enroll.
   */
  static boolean isSeparateAuthority(RecordSubjectId node, TrustedFabricView view) {
    var settings = view.fabricSettings();
    return settings != null
        && hasAuthority(node, view)
        && settings.connectors().keySet().stream()
            .noneMatch(connector -> hasAuthority(connector, view));
  }

  /**
   * Returns the authority nodes that the connectors' grants list, even if they were added later.
   */
  static Stream<RecordSubjectId> listedAuthorities(TrustedFabricView view) {
    return Optional.ofNullable(view.fabricSettings()).stream()
        .flatMap(settings -> settings.connectors().keySet().stream())
        .flatMap(connector -> Optional.ofNullable(view.nodeGrant(connector)).stream())
        .flatMap(grant -> grant.backbone().stream());
  }

  private static boolean hasAuthority(RecordSubjectId node, TrustedFabricView view) {
    var grant = view.nodeGrant(node);
    return grant != null && grant.hasAuthority();
  }

  private static boolean isConnector(RecordSubjectId node, TrustedFabricView view) {
    var settings = view.fabricSettings();
    return settings != null && settings.connectors().containsKey(node);
  }
}
