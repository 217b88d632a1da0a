// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.plan.ViewDiff.Change;
import io.selvedge.plan.ViewDiff.Changes;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally maintains the packet filter of a node's plan: the baseline rules and the allowed pairs of pod CIDRs. A pair is recomputed only if the grant or a Community of one of its nodes changed. The map is replaced rather than modified, so plans can share it.
 * <p>A connector stores the pairs of the whole fabric, which is m(m-1) pairs for a Community of m nodes. At about 200 bytes per pair, this quadratic growth limits the size of a Community. Everything else grows linearly with the number of nodes.
 */
final class PrefixPairs {
    private final Subject self;
    private final SortedSet<Subject> cloud = new TreeSet<>();
    private SortedMap<String, Planned<FilterResource>> filter = new TreeMap<>();
    private @Nullable NodeBaseline ground;
    private boolean relays;
    private boolean beside;
    private boolean relaysMembers;

    PrefixPairs(Subject self) {
        this.self = self;
    }

    SortedMap<String, Planned<FilterResource>> filter() {
        return filter;
    }

    void forget() {
        cloud.clear();
        filter = new TreeMap<>();
        ground = null;
    }

    /**
     * Updates the filter for the given changes.
     * @param otherCni whether the local pods use another CNI plugin, in which case they are not part of any pair
     */
    void update(View view, NodeGrant own, boolean beside, NodeBaseline ground, Changes changes) {
        changes.grants().forEach(this::note);
        boolean anew =
                own.isConnector() != relays
                        || beside != this.beside
                        || ((relaysMembers || own.isRelay()) && changes.grants().containsKey(self));
        relaysMembers = own.isRelay();
        this.beside = beside;
        relays = own.isConnector();
        var touched = anew ? new TreeSet<>(view.grants().keySet()) : touched(changes);
        if (touched.isEmpty() && ground.equals(this.ground)) {
            return;
        }
        var next = anew ? new TreeMap<String, Planned<FilterResource>>() : new TreeMap<>(filter);
        if (!anew) {
            stale(view, changes, touched).forEach(cidr -> removePairs(next, cidr));
        }
        if (this.ground != null) {
            next.keySet().removeAll(this.ground.filter().keySet());
        }
        next.putAll(ground.filter());
        new AllowRules(self, view, relays, touched, next).allow(beside ? Set.of() : cloud);
        filter = next;
        this.ground = ground;
    }

    private void note(Subject node, Change<NodeGrant> change) {
        if (change.after() != null && !change.after().payload().isEdge()) {
            cloud.add(node);
        } else {
            cloud.remove(node);
        }
    }

    /**
     * Returns the nodes whose pairs, or the reasons for those pairs, may have changed.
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
     * Returns the old and new pod CIDRs of the touched nodes. No two nodes in a view share a CIDR.
     */
    private static SortedSet<Cidr> stale(View view, Changes changes, Set<Subject> touched) {
        var stale = new TreeSet<Cidr>();
        touched.forEach(node -> stale.addAll(pods(view.grant(node))));
        changes.grants().values().forEach(change -> stale.addAll(pods(change.before())));
        return stale;
    }

    private static void removePairs(
            NavigableMap<String, Planned<FilterResource>> filter, Cidr cidr) {
        // Invariant: a pair exists in both directions or not at all. The key range below works
        // because '!' directly follows ' ' in ASCII.
        var first = Pair.key(cidr.toString(), "");
        var range = filter.subMap(first, first.substring(0, first.length() - 1) + "!");
        var back = new ArrayList<String>(range.size());
        range.values()
                .forEach(planned -> {
                    if (planned.resource() instanceof Pair pair) {
                        back.add(pair.back().key());
                    }
                });
        range.clear();
        back.forEach(filter::remove);
    }

    private static Set<Cidr> pods(@Nullable Believed<NodeGrant> grant) {
        return grant == null ? Set.of() : grant.payload().podCidrs();
    }

    private static Set<Subject> members(@Nullable Believed<Community> community) {
        return community == null ? Set.of() : community.payload().members();
    }
}
