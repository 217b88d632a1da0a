// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource.AllowedCidrPair;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.TrustedPayload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides which pairs of pod CIDRs a node's packet filter allows in one view. Two rules allow a
 * pair: every node may exchange traffic with the nodes in the cloud, and the members of a Community
 * may exchange traffic with each other. If both rules apply, the first is recorded as the reason.
 *
 * <p>A connector relays traffic, so it allows the pairs of all nodes. A relay edge allows the pairs
 * within its Communities, and any other node allows only pairs that include itself.
 */
final class AllowRulePlanner {
    private final Subject self;
    private final View view;
    private final LocalNodeProperties mode;
    private final Map<Subject, @Nullable NodeWithCommunities> parties = new HashMap<>();
    private final Map<String, List<NodeWithCommunities>> members = new HashMap<>();
    private final Map<String, PlanReason> ownReasons = new HashMap<>();
    private final Map<String, PlanReason> relayedReasons = new HashMap<>();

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

    AllowRulePlanner(Subject self, View view, LocalNodeProperties mode) {
        this.self = self;
        this.view = view;
        this.mode = mode;
    }

    /** A node with a grant, and the Communities of which it is a member, in alphabetical order. */
    record NodeWithCommunities(
            Subject node,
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
    static boolean hasSamePairs(Subject node, View before, View after) {
        var old = before.grant(node);
        var now = after.grant(node);
        if (old == null || now == null) {
            return old == null && now == null;
        }
        return old.payload().podCidrs().equals(now.payload().podCidrs())
                && old.payload().isEdge() == now.payload().isEdge()
                && old.payload().access().denied() == now.payload().access().denied()
                && communities(node, old, before).equals(communities(node, now, after));
    }

    static String rule(String community) {
        return "community " + community;
    }

    /** Returns the node's grant and memberships, or null if the node has no grant. */
    @Nullable NodeWithCommunities party(Subject node) {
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
        return mode.relays() || party.isSelf()
                ? members.computeIfAbsent(community, name -> parties(view.members(name)))
                : parties(List.of(self));
    }

    /** Adds the pairs from one node to another, if a rule allows them. */
    void allow(
            NodeWithCommunities from,
            NodeWithCommunities to,
            Map<String, PlannedResource<FilterResource>> filter) {
        var reason = reason(from, to);
        if (reason == null) {
            return;
        }
        for (var source : from.pods()) {
            for (var destination : to.pods()) {
                if (source.cidr().isV6() == destination.cidr().isV6()) {
                    filter.put(
                            AllowedCidrPair.key(source.text(), destination.text()),
                            new PlannedResource<>(
                                    new AllowedCidrPair(source.cidr(), destination.cidr()),
                                    reason));
                }
            }
        }
    }

    private @Nullable PlanReason reason(NodeWithCommunities a, NodeWithCommunities b) {
        if (a.node().equals(b.node()) || a.grant().payload().isIsolatedFrom(b.grant().payload())) {
            return null;
        }
        boolean own = a.isSelf() || b.isSelf();
        if (!mode.otherCni() && (own || mode.connector()) && (a.isCloud() || b.isCloud())) {
            boolean inOrder = a.isCloud() && (!b.isCloud() || a.node().compareTo(b.node()) < 0);
            return new PlanReason(
                    CloudAccessPlanner.RULE,
                    List.of(
                            (inOrder ? a : b).grant().record(),
                            (inOrder ? b : a).grant().record()));
        }
        for (var name : a.communities()) {
            if (b.communities().contains(name) && (own || (mode.relays() && isRelevant(name)))) {
                return own
                        ? ownReasons.computeIfAbsent(name, this::completeReason)
                        : relayedReasons.computeIfAbsent(
                                name, each -> new PlanReason(rule(each), List.of()));
            }
        }
        return null;
    }

    /** Returns the reason that cites a Community's record, or null if there is no such record. */
    @Nullable PlanReason completeReason(String name) {
        var community = view.communities().get(name);
        return community == null ? null : new PlanReason(rule(name), List.of(community.record()));
    }

    private boolean isRelevant(String community) {
        var own = mode.connector() ? null : party(self);
        return mode.connector() || (own != null && own.communities().contains(community));
    }

    private List<NodeWithCommunities> parties(Collection<Subject> nodes) {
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
            Subject node, TrustedPayload<NodeGrant> grant, View view) {
        var names = new ArrayList<>(grant.payload().communities());
        names.removeIf(name -> !view.isMember(node, name));
        return names;
    }
}
