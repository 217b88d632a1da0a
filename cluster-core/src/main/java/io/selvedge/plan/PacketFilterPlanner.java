// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource.AllowedPair;
import io.selvedge.plan.ViewDiff.Change;
import io.selvedge.plan.ViewDiff.Changes;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Trusted;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally maintains the packet filter of a node's plan: the fixed rules and the pairs of pod
 * CIDRs that may exchange traffic. A pair is recomputed only if the grant or a Community of one of
 * its nodes changed. The map is replaced rather than modified, so plans can share it.
 *
 * <p>A connector stores the pairs of the whole fabric, which is m(m-1) pairs for a Community of m
 * nodes. At about 200 bytes per pair, this quadratic growth limits the size of a Community.
 * Everything else grows linearly with the number of nodes.
 */
final class PacketFilterPlanner {
    private final Subject self;
    private final SortedSet<Subject> cloud = new TreeSet<>();
    private SortedMap<String, PlannedResource<FilterResource>> filter = new TreeMap<>();
    private @Nullable BaseNodePlan baseline;
    private boolean isConnector;
    private boolean otherCni;
    private boolean isRelayEdge;

    PacketFilterPlanner(Subject self) {
        this.self = self;
    }

    SortedMap<String, PlannedResource<FilterResource>> filter() {
        return filter;
    }

    void reset() {
        cloud.clear();
        filter = new TreeMap<>();
        baseline = null;
    }

    /**
     * Updates the filter for the given changes.
     *
     * @param otherCni whether the local pods use another CNI plugin, in which case they are not
     *     part of any pair
     */
    void update(
            View view, NodeGrant own, boolean otherCni, BaseNodePlan baseline, Changes changes) {
        changes.grants().forEach(this::trackCloudNode);
        boolean rebuild =
                own.isConnector() != isConnector
                        || otherCni != this.otherCni
                        || ((isRelayEdge || own.isRelay()) && changes.grants().containsKey(self));
        isRelayEdge = own.isRelay();
        this.otherCni = otherCni;
        isConnector = own.isConnector();
        var touched = rebuild ? new TreeSet<>(view.grants().keySet()) : touched(changes);
        if (touched.isEmpty() && baseline.equals(this.baseline)) {
            return;
        }
        var next =
                rebuild
                        ? new TreeMap<String, PlannedResource<FilterResource>>()
                        : new TreeMap<>(filter);
        if (!rebuild) {
            stale(view, changes, touched).forEach(cidr -> removePairs(next, cidr));
        }
        if (this.baseline != null) {
            next.keySet().removeAll(this.baseline.filter().keySet());
        }
        next.putAll(baseline.filter());
        new AllowRulePlanner(self, view, isConnector, touched, next)
                .allow(otherCni ? Set.of() : cloud);
        filter = next;
        this.baseline = baseline;
    }

    private void trackCloudNode(Subject node, Change<NodeGrant> change) {
        if (change.after() != null && !change.after().payload().isEdge()) {
            cloud.add(node);
        } else {
            cloud.remove(node);
        }
    }

    /**
     * Returns the nodes whose allow rules must be recomputed, because their grant or one of their
     * Communities changed.
     */
    private static SortedSet<Subject> touched(Changes changes) {
        var touched = new TreeSet<>(changes.grants().keySet());
        changes.communities()
                .values()
                .forEach(change -> {
                    touched.addAll(members(change.before()));
                    touched.addAll(members(change.after()));
                });
        return touched;
    }

    /**
     * Returns the old and new pod CIDRs of the changed nodes, whose allow rules must be removed
     * before they are recomputed. No two nodes in a view share a CIDR.
     */
    private static SortedSet<Cidr> stale(View view, Changes changes, Set<Subject> touched) {
        var stale = new TreeSet<Cidr>();
        touched.forEach(node -> stale.addAll(pods(view.grant(node))));
        changes.grants().values().forEach(change -> stale.addAll(pods(change.before())));
        return stale;
    }

    private static void removePairs(
            NavigableMap<String, PlannedResource<FilterResource>> filter, Cidr cidr) {
        // Invariant: a pair exists in both directions or not at all. The key range below works
        // because '!' directly follows ' ' in ASCII.
        var first = AllowedPair.key(cidr.toString(), "");
        var range = filter.subMap(first, first.substring(0, first.length() - 1) + "!");
        var reverseKeys = new ArrayList<String>(range.size());
        range.values()
                .forEach(planned -> {
                    if (planned.resource() instanceof AllowedPair pair) {
                        reverseKeys.add(pair.reversed().key());
                    }
                });
        range.clear();
        reverseKeys.forEach(filter::remove);
    }

    private static Set<Cidr> pods(@Nullable Trusted<NodeGrant> grant) {
        return grant == null ? Set.of() : grant.payload().podCidrs();
    }

    private static Set<Subject> members(@Nullable Trusted<Community> community) {
        return community == null ? Set.of() : community.payload().members();
    }
}
