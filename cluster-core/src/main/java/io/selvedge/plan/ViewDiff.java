// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Trusted;
import io.selvedge.replication.trust.ViewChange;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Remembers the previous view in order to compute the changes in each new view. */
final class ViewDiff {
    private @Nullable View last;

    /**
     * A record's payload before and after a change. {@code before} is null for an added record, and
     * {@code after} is null for a removed record.
     */
    record Change<P extends Payload>(@Nullable Trusted<P> before, @Nullable Trusted<P> after) {}

    /**
     * The differences between two views.
     *
     * @param relocated the nodes whose endpoint information changed
     */
    record Changes(
            SortedMap<Subject, Change<NodeGrant>> grants,
            SortedMap<String, Change<Community>> communities,
            SortedSet<Subject> relocated) {}

    /**
     * Returns the changes since the previous view, and remembers {@code view} for the next call.
     */
    Changes update(View view) {
        var before = last;
        last = view;
        return before == null ? all(view) : between(before, view, view.since(before));
    }

    void reset() {
        last = null;
    }

    private static Changes all(View view) {
        var grants = new TreeMap<Subject, Change<NodeGrant>>();
        view.grants().forEach((node, grant) -> grants.put(node, new Change<>(null, grant)));
        var communities = new TreeMap<String, Change<Community>>();
        view.communities()
                .forEach((name, community) -> communities.put(name, new Change<>(null, community)));
        return new Changes(grants, communities, Collections.emptySortedSet());
    }

    private static Changes between(View before, View after, ViewChange change) {
        var grants = new TreeMap<Subject, Change<NodeGrant>>();
        for (var node : change.changedGrants()) {
            grants.put(node, new Change<>(before.grant(node), after.grant(node)));
        }
        var communities = new TreeMap<String, Change<Community>>();
        for (var name : change.communities()) {
            communities.put(
                    name,
                    new Change<>(before.communities().get(name), after.communities().get(name)));
        }
        return new Changes(grants, communities, change.changedEndpoints());
    }
}
