// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource.AllowedPair;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Trusted;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Adds the allowed pairs of pod CIDRs to a node's packet filter. Two rules allow a pair: every node
 * may exchange traffic with the nodes in the cloud, and the members of a Community may exchange
 * traffic with each other. If both rules apply, the first is recorded as the reason.
 *
 * <p>A connector relays traffic, so it allows the pairs of all nodes. A relay edge allows the pairs
 * within its Communities, and any other node allows only pairs that include itself.
 */
final class AllowRulePlanner {
    private final Subject self;
    private final View view;
    private final boolean isConnector;
    private final boolean relaysCommunities;
    private final SortedSet<Subject> touched;
    private final SortedMap<String, PlannedResource<FilterResource>> filter;
    private final Map<Subject, @Nullable Party> parties = new HashMap<>();

    /**
     * Prepares an update of the filter.
     *
     * @param touched the nodes whose pairs are recomputed; pairs between two other nodes are left
     *     unchanged
     */
    AllowRulePlanner(
            Subject self,
            View view,
            boolean isConnector,
            SortedSet<Subject> touched,
            SortedMap<String, PlannedResource<FilterResource>> filter) {
        this.self = self;
        this.view = view;
        this.isConnector = isConnector;
        var own = view.grant(self);
        this.relaysCommunities = isConnector || (own != null && own.payload().isRelay());
        this.touched = touched;
        this.filter = filter;
    }

    /** One of the two nodes between whose pods traffic is allowed, with its grant and pod CIDRs. */
    private record Party(
            Subject node, Trusted<NodeGrant> grant, List<Prefix> pods, boolean touched) {}

    /** A CIDR with its text form, cached because many filter keys contain it. */
    private record Prefix(Cidr cidr, String text) {}

    void allow(Set<Subject> cloud) {
        if (touched.isEmpty()) {
            return;
        }
        cloud.forEach(this::allowCloud);
        communities().forEach(this::allowCommunity);
    }

    private void allowCloud(Subject node) {
        var cloud = party(node);
        if (cloud == null) {
            return;
        }
        Set<Subject> others =
                !isConnector && !node.equals(self)
                        ? Set.of(self)
                        : cloud.touched() ? view.grants().keySet() : touched;
        for (var other : others) {
            var party = party(other);
            if (party != null && needsUpdate(cloud, party)) {
                var records = List.of(cloud.grant().record(), party.grant().record());
                allowPair(cloud, party, new PlanReason(CloudAccessPlanner.RULE, records));
            }
        }
    }

    /**
     * Returns the names of the Communities whose allow rules may need to be recomputed, because one
     * of their members has changed.
     */
    private SortedSet<String> communities() {
        var names = new TreeSet<String>();
        for (var node : touched) {
            var grant = view.grant(node);
            if (grant != null) {
                names.addAll(grant.payload().communities());
            }
        }
        var own = view.grant(self);
        if (!isConnector && own != null) {
            names.retainAll(own.payload().communities());
        }
        return names;
    }

    private void allowCommunity(String name) {
        var community = view.communities().get(name);
        if (community == null || (!isConnector && !view.isMember(self, name))) {
            return;
        }
        var reason = new PlanReason("community " + name, List.of(community.record()));
        boolean allMembers = relaysCommunities || touched.contains(self);
        var here = members(name, relaysCommunities ? touched : Set.of(self));
        var there = members(name, allMembers ? community.payload().members() : touched);
        for (var a : here) {
            for (var b : there) {
                int order = a.node().compareTo(b.node());
                boolean duplicate = relaysCommunities && b.touched() && order > 0;
                if (order != 0 && !duplicate) {
                    allowPair(a, b, reason);
                }
            }
        }
    }

    private List<Party> members(String community, Set<Subject> nodes) {
        var members = new ArrayList<Party>();
        for (var node : nodes) {
            var party = view.isMember(node, community) ? party(node) : null;
            if (party != null) {
                members.add(party);
            }
        }
        return members;
    }

    private static boolean needsUpdate(Party a, Party b) {
        return (a.touched() || b.touched()) && !a.node().equals(b.node());
    }

    private void allowPair(Party a, Party b, PlanReason reason) {
        if (a.grant().payload().isIsolatedFrom(b.grant().payload())) {
            return;
        }
        for (var from : a.pods()) {
            for (var to : b.pods()) {
                if (from.cidr().isV6() == to.cidr().isV6()) {
                    put(from, to, reason);
                    put(to, from, reason);
                }
            }
        }
    }

    private void put(Prefix from, Prefix to, PlanReason reason) {
        filter.putIfAbsent(
                AllowedPair.key(from.text(), to.text()),
                new PlannedResource<>(new AllowedPair(from.cidr(), to.cidr()), reason));
    }

    private @Nullable Party party(Subject node) {
        return parties.computeIfAbsent(
                node,
                _ -> {
                    var grant = view.grant(node);
                    if (grant == null) {
                        return null;
                    }
                    var pods =
                            grant.payload().podCidrs().stream()
                                    .map(cidr -> new Prefix(cidr, cidr.toString()))
                                    .toList();
                    return new Party(node, grant, pods, touched.contains(node));
                });
    }
}
