// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.plan.PacketFilterResource.CommunityCidr;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pairs of pod CIDRs a node's packet filter allows in one view. Two rules allow a
 * pair: every node may exchange traffic with the nodes in the cloud, and the members of a Community
 * may exchange traffic with each other. If both rules apply, the first is recorded as the reason.
 *
 * <p>Every node allows the pairs that include itself, and a connector also those of the cloud rule.
 * Between edges, a relay forwards only end-to-end tunnels, for which it lists the fabric addresses
 * in each Community.
 */
final class PacketFilterAllowRulePlanner {
  private final RecordSubjectId self;
  private final TrustedFabricView view;
  private final LocalNodeProperties mode;
  private final Map<RecordSubjectId, @Nullable NodeWithCommunities> parties = new HashMap<>();
  private final Map<String, List<NodeWithCommunities>> members = new HashMap<>();

  /**
   * The properties of the local node that determine which pairs it needs.
   *
   * @param otherCni whether the local pods use another CNI plugin, in which case the cloud rule
   *     adds no pairs
   */
  record LocalNodeProperties(boolean connector, boolean relayEdge, boolean otherCni) {
    boolean relays() {
      return connector || relayEdge;
    }
  }

  PacketFilterAllowRulePlanner(
      RecordSubjectId self, TrustedFabricView view, LocalNodeProperties mode) {
    this.self = self;
    this.view = view;
    this.mode = mode;
  }

  /** A node with a grant, and the Communities of which it is a member, in alphabetical order. */
  record NodeWithCommunities(
      RecordSubjectId node,
      boolean isSelf,
      TrustedPayload<NodeGrant> grant,
      List<CidrWithText> pods,
      List<String> communities) {
    boolean isCloud() {
      return !grant.payload().isEdge();
    }
  }

  /** A CIDR with its text form, cached because many filter keys contain it. */
  private record CidrWithText(Cidr cidr, String text) {}

  /** Returns whether a node has the same pairs in both views, provided that its partners do. */
  static boolean hasSamePairs(
      RecordSubjectId node, TrustedFabricView before, TrustedFabricView after) {
    var old = before.grant(node);
    var now = after.grant(node);
    if (old == null || now == null) {
      return old == null && now == null;
    }
    return old.payload().podCidrs().equals(now.payload().podCidrs())
        && old.payload().fabricAddress().equals(now.payload().fabricAddress())
        && old.payload().isEdge() == now.payload().isEdge()
        && old.payload().access().denied() == now.payload().access().denied()
        && communities(node, old, before).equals(communities(node, now, after));
  }

  /** Returns the node's grant and memberships, or null if the node has no grant. */
  @Nullable NodeWithCommunities party(RecordSubjectId node) {
    return parties.computeIfAbsent(
        node,
        _ -> {
          var grant = view.grant(node);
          if (grant == null) {
            return null;
          }
          var pods = new ArrayList<CidrWithText>(2);
          for (var cidr : grant.payload().podCidrs()) {
            pods.add(new CidrWithText(cidr, cidr.toString()));
          }
          return new NodeWithCommunities(
              node, node.equals(self), grant, pods, communities(node, grant, view));
        });
  }

  /** Returns a superset of the nodes with which the cloud rule pairs a node. */
  List<NodeWithCommunities> cloudPartners(NodeWithCommunities party) {
    if (mode.otherCni()) {
      return List.of();
    }
    if (!mode.connector() && !party.isSelf()) {
      return parties(List.of(self));
    }
    return parties((party.isCloud() ? view.grants() : view.cloudGrants()).keySet());
  }

  /** Returns a superset of the nodes with which one of its Communities pairs a node. */
  List<NodeWithCommunities> communityPartners(NodeWithCommunities party, String community) {
    if (!isRelevant(community)) {
      return List.of();
    }
    return party.isSelf() ? relevantMembers(community) : parties(List.of(self));
  }

  /** Returns the members of a Community, or none if its traffic does not pass this node. */
  List<NodeWithCommunities> relevantMembers(String community) {
    return isRelevant(community)
        ? members.computeIfAbsent(community, name -> parties(view.members(name)))
        : List.of();
  }

  /** Returns the entries that let this node relay between an edge and its Communities. */
  Map<String, PlannedHostResource<PacketFilterResource>> memberships(NodeWithCommunities party) {
    var entries = new TreeMap<String, PlannedHostResource<PacketFilterResource>>();
    if (mode.relays() && !party.isCloud()) {
      for (var name : party.communities()) {
        if (isRelevant(name)) {
          var member =
              CommunityCidr.of(
                  name, CommunityCidr.Side.EDGES, party.grant().payload().fabricAddress().asCidr());
          entries.put(member.key(), new PlannedHostResource<>(member, reason(name)));
        }
      }
    }
    return entries;
  }

  /** Adds the pairs from one node to another, if a rule allows them. */
  void allow(
      NodeWithCommunities from,
      NodeWithCommunities to,
      Map<String, PlannedHostResource<PacketFilterResource>> filter) {
    var reason = reason(from, to);
    if (reason == null) {
      return;
    }
    for (var source : from.pods()) {
      for (var destination : to.pods()) {
        if (source.cidr().hasFamilyOf(destination.cidr())) {
          filter.put(
              AllowedCidrPair.key(source.text(), destination.text()),
              new PlannedHostResource<>(
                  new AllowedCidrPair(source.cidr(), destination.cidr()), reason));
        }
      }
    }
  }

  private @Nullable PlanEntryExplanation reason(NodeWithCommunities a, NodeWithCommunities b) {
    if (a.node().equals(b.node()) || a.grant().payload().isIsolatedFrom(b.grant().payload())) {
      return null;
    }
    boolean own = a.isSelf() || b.isSelf();
    if (!mode.otherCni() && (own || mode.connector()) && (a.isCloud() || b.isCloud())) {
      boolean inOrder = a.isCloud() && (!b.isCloud() || a.node().compareTo(b.node()) < 0);
      return new PlanEntryExplanation(
          CloudEdgeAccessPlanner.RULE,
          List.of((inOrder ? a : b).grant().record(), (inOrder ? b : a).grant().record()));
    }
    for (var name : a.communities()) {
      if (own && b.communities().contains(name)) {
        return reason(name);
      }
    }
    return null;
  }

  private PlanEntryExplanation reason(String community) {
    var record = Objects.requireNonNull(view.communities().get(community)).record();
    return new PlanEntryExplanation("community " + community, List.of(record));
  }

  private boolean isRelevant(String community) {
    var own = mode.connector() ? null : party(self);
    return mode.connector() || (own != null && own.communities().contains(community));
  }

  private List<NodeWithCommunities> parties(Collection<RecordSubjectId> nodes) {
    var found = new ArrayList<NodeWithCommunities>(nodes.size());
    for (var node : nodes) {
      var party = party(node);
      if (party != null) {
        found.add(party);
      }
    }
    return found;
  }

  private static List<String> communities(
      RecordSubjectId node, TrustedPayload<NodeGrant> grant, TrustedFabricView view) {
    var names = new ArrayList<>(grant.payload().communities());
    names.removeIf(name -> !view.isMember(node, name));
    return names;
  }
}
