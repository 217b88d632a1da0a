// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.plan.FabricViewChangeTracker.Changes;
import io.selvedge.plan.PacketFilterAllowRulePlanner.LocalNodeProperties;
import io.selvedge.plan.PacketFilterAllowRulePlanner.NodeWithCommunities;
import io.selvedge.plan.PacketFilterResource.AllowedCidrPair;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally maintains the packet filter of a node's plan: the fixed rules, the pairs of pod
 * CIDRs that may exchange traffic, and the members of the Communities that the node relays. A
 * node's entries are recomputed only if its pod CIDRs, its access to the cloud or its memberships
 * changed. Any other new version of a record updates only the entries whose reasons cite that
 * record. The filter grows linearly with the number of edges.
 */
final class PacketFilterPlanner {
  private final RecordSubjectId self;
  private PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter =
      PersistentSortedMap.empty();

  private @Nullable PeerIndependentNodePlan baseline;
  private @Nullable LocalNodeProperties mode;

  PacketFilterPlanner(RecordSubjectId self) {
    this.self = self;
  }

  PersistentSortedMap<String, PlannedHostResource<PacketFilterResource>> filter() {
    return filter;
  }

  void reset() {
    filter = PersistentSortedMap.empty();

    baseline = null;
  }

  /** Updates the filter for the given changes. */
  void update(
      TrustedFabricView view,
      LocalNodeProperties newMode,
      PeerIndependentNodePlan newBaseline,
      Changes changes) {
    var before = changes.before();
    var rules = new PacketFilterAllowRulePlanner(self, view, newMode);
    if (before == null
        || !newMode.equals(mode)
        || (newMode.relayEdge()
            && !PacketFilterAllowRulePlanner.hasSamePairs(self, before, view))) {
      filter = newBaseline.filter();

      mode = newMode;
      addPairs(rules, newMode.relays() ? view.grants().keySet() : Set.of(self));

    } else if (!changes.grants().isEmpty()
        || !changes.communities().isEmpty()
        || !newBaseline.equals(baseline)) {
      var changed = nodesWithOtherPairs(before, view, changes);
      removeStale(new PacketFilterAllowRulePlanner(self, before, newMode), changed, newBaseline);
      addPairs(rules, changed);
      updateReasons(rules, changes, changed);
    }
    baseline = newBaseline;
  }

  private static Set<RecordSubjectId> nodesWithOtherPairs(
      TrustedFabricView before, TrustedFabricView view, Changes changes) {
    var nodes = new TreeSet<>(changes.grants());
    for (var name : changes.communities()) {
      var old = listedMembers(before, name);
      var now = listedMembers(view, name);
      old.stream().filter(node -> !now.contains(node)).forEach(nodes::add);
      now.stream().filter(node -> !old.contains(node)).forEach(nodes::add);
    }
    nodes.removeIf(node -> PacketFilterAllowRulePlanner.hasSamePairs(node, before, view));
    return nodes;
  }

  /** Removes the nodes' previous entries, and replaces the baseline. */
  private void removeStale(
      PacketFilterAllowRulePlanner before,
      Set<RecordSubjectId> nodes,
      PeerIndependentNodePlan newBaseline) {
    var changes = new TreeMap<String, @Nullable PlannedHostResource<PacketFilterResource>>();
    for (var node : nodes) {
      var party = before.party(node);
      if (party == null) {
        continue;
      }
      before.memberships(party).keySet().forEach(key -> changes.put(key, null));
      for (var cidr : party.grant().payload().podCidrs()) {
        // A pair exists in both directions or not at all, and no two nodes share a CIDR.
        for (var pair : AllowedCidrPair.from(cidr, filter)) {
          changes.put(pair.key(), null);
          changes.put(pair.reversed().key(), null);
        }
      }
    }
    if (baseline != null && (nodes.contains(self) || !baseline.equals(newBaseline))) {
      baseline.filter().keySet().forEach(key -> changes.put(key, null));
      changes.putAll(newBaseline.filter());
    }
    filter = filter.withAll(changes);
  }

  /** Adds all entries of the nodes, in one batch of mostly adjacent keys for each node. */
  private void addPairs(PacketFilterAllowRulePlanner rules, Set<RecordSubjectId> nodes) {
    var included = new HashSet<>(nodes);
    for (var node : nodes) {
      var party = rules.party(node);
      if (party != null) {
        var partners = new ArrayList<>(rules.cloudPartners(party));
        for (var community : party.communities()) {
          partners.addAll(rules.communityPartners(party, community));
        }
        allow(rules, party, partners, included);
        filter = filter.withAll(rules.memberships(party));
      }
    }
  }

  /** Updates the entries whose reasons cite a record of which only the version has changed. */
  private void updateReasons(
      PacketFilterAllowRulePlanner rules, Changes changes, Set<RecordSubjectId> done) {
    for (var node : changes.grants()) {
      var party = done.contains(node) ? null : rules.party(node);
      if (party != null) {
        allow(rules, party, rules.cloudPartners(party), Set.of());
      }
    }
    for (var name : changes.communities()) {
      for (var member : rules.relevantMembers(name)) {
        filter = filter.withAll(rules.memberships(member));
        if (member.isSelf()) {
          allow(rules, member, rules.communityPartners(member, name), Set.of());
        }
      }
    }
  }

  /**
   * Adds the pairs between a node and its partners.
   *
   * @param included the partners for which another call adds the opposite direction
   */
  private void allow(
      PacketFilterAllowRulePlanner rules,
      NodeWithCommunities party,
      List<NodeWithCommunities> partners,
      Set<RecordSubjectId> included) {
    var pairs = new TreeMap<String, PlannedHostResource<PacketFilterResource>>();
    for (var partner : partners) {
      rules.allow(party, partner, pairs);
      if (!included.contains(partner.node())) {
        rules.allow(partner, party, pairs);
      }
    }
    filter = filter.withAll(pairs);
  }

  private static Set<RecordSubjectId> listedMembers(TrustedFabricView view, String community) {
    var record = view.communities().get(community);
    return record == null ? Set.of() : record.payload().members();
  }
}
