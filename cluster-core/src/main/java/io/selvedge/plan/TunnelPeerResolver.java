// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Digests;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.FabricViewChangeTracker.Changes;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Determines from one view which nodes are peers of the local node, and why. */
final class TunnelPeerResolver {
  /** The size up to which a Community is fully connected, because that needs only four peers. */
  private static final int SMALL_COMMUNITY = 5;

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

  /**
   * Returns whether an edge that has an end-to-end tunnel to this node is one of the {@link
   * OnDemandPeers}.
   */
  boolean isOnDemand(RecordSubjectId node, NodeGrant other) {
    return !own.isRelay()
        && !other.isRelay()
        && !own.site().equals(other.site())
        && !backbone.contains(node)
        && communities()
            .filter(community -> view.isMember(node, community.name()))
            .noneMatch(TunnelPeerResolver::isFullyConnected);
  }

  /**
   * Returns the nodes next to the local node in two rings of each large Community. Both ends find
   * the same result, and two independent orders give a connected graph with short paths.
   */
  Set<RecordSubjectId> neighbours() {
    var neighbours = new TreeSet<RecordSubjectId>();
    for (var community : communities().filter(each -> !isFullyConnected(each)).toList()) {
      for (var salt : List.of("first ", "second ")) {
        var ring = new TreeMap<String, RecordSubjectId>();
        community.members().forEach(node -> ring.put(Digests.shortHex(salt + node), node));
        var position = Digests.shortHex(salt + self);
        neighbours.add(
            Objects.requireNonNullElse(ring.higherEntry(position), ring.firstEntry()).getValue());
        neighbours.add(
            Objects.requireNonNullElse(ring.lowerEntry(position), ring.lastEntry()).getValue());
      }
    }
    return neighbours;
  }

  private Stream<Payload.Community> communities() {
    return own.communities().stream()
        .filter(name -> own.isEdge() && view.isMember(self, name))
        .map(name -> Objects.requireNonNull(view.communities().get(name)).payload());
  }

  private static boolean isFullyConnected(Payload.Community community) {
    return community.keepConnected() || community.members().size() <= SMALL_COMMUNITY;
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
