// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.FabricViewChangeTracker.Changes;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Determines from one view which nodes are peers of the local node, and why. */
final class TunnelPeerResolver {
  private final RecordSubjectId self;
  private final NodeGrant own;
  private final TrustedFabricView view;
  private final FabricSettings settings;
  private final SortedSet<RecordSubjectId> backbone;

  TunnelPeerResolver(
      RecordSubjectId self, NodeGrant own, TrustedFabricView view, FabricSettings settings) {
    this.self = self;
    this.own = own;
    this.view = view;
    this.settings = settings;
    this.backbone = view.backbone(self);
  }

  boolean isConnector() {
    return isConnector(self);
  }

  /** Returns a superset of the local node's peers. */
  Set<RecordSubjectId> candidates() {
    if (isConnector()) {
      return view.grants().keySet();
    }
    var candidates = new TreeSet<>(backbone);
    candidates.addAll(settings.connectors().keySet());
    for (var name : own.communities()) {
      candidates.addAll(view.members(name));
    }
    return candidates;
  }

  /** Returns the peering with another node, or null if that node is not a peer. */
  @Nullable NodePeerRelationship with(RecordSubjectId node) {
    if (node.equals(self)) {
      return null;
    }
    if (isConnector() || isConnector(node)) {
      return view.grant(node) == null ? null : NodePeerRelationship.CONNECTOR;
    }
    boolean hasOtherCni = usesOtherCni(self) || usesOtherCni(node);
    for (var name : hasOtherCni ? Set.<String>of() : own.communities()) {
      var community = view.communities().get(name);
      if (community != null && view.isMember(self, name) && view.isMember(node, name)) {
        return NodePeerRelationship.of(community);
      }
    }
    return backbone.contains(node) ? NodePeerRelationship.BACKBONE : null;
  }

  /**
   * Returns whether the changes can affect the tunnels to nodes whose own records did not change.
   * Assumes that the settings and the local node's grant are unchanged.
   */
  boolean isAffectedBy(Changes changes) {
    // The tunnels of a connector do not depend on its own endpoint.
    return settings.connectors().keySet().stream().anyMatch(changes.grants()::contains)
        || (!isConnector()
            && (changes.relocated().contains(self)
                || own.communities().stream().anyMatch(changes.communities()::contains)));
  }

  /** Returns whether a peering is between an edge and a connector that the edge does not use. */
  boolean isUnassigned(RecordSubjectId node) {
    return settings.connectors().size() > ConnectorRanker.PER_EDGE
        && isConnector() != isConnector(node)
        && !ConnectorRanker.forReaching(isConnector() ? node : self, view)
            .contains(isConnector() ? self : node);
  }

  private boolean isConnector(RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    return grant != null && grant.isConnector() && settings.connectors().containsKey(node);
  }

  /**
   * Returns whether the node's pods use another CNI plugin. Their traffic always goes through a
   * connector, regardless of Community membership.
   */
  private boolean usesOtherCni(RecordSubjectId node) {
    var grant = view.nodeGrant(node);
    return grant != null && settings.cloud().usesForeignCni(grant);
  }
}
