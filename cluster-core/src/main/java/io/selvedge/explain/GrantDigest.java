// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.model.Digests;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.Collections;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The authority's word on one node, and on those that it may talk to, as a short text: equal on any
 * two nodes that believe the same of it.
 */
public final class GrantDigest {
    private GrantDigest() {}

    /** Of a node as this view has it. */
    public static String of(View view, Subject node) {
        var records = new TreeSet<String>();
        var settings = view.settings();
        if (settings != null) {
            records.add(settings.record());
        }
        addGrant(records, view, node);
        var grant = view.grant(node);
        if (grant != null) {
            for (var name : grant.payload().communities()) {
                var community = view.communities().get(name);
                if (community != null) {
                    records.add(community.record());
                    community.payload().members().forEach(each -> addGrant(records, view, each));
                }
            }
        }
        return Digests.shortHex(String.join("\n", records));
    }

    /** All that the authority has to tell a node: on cloud nodes everything, else {@link #of}. */
    public static String told(View view, Subject node) {
        var grant = view.grant(node);
        if (grant == null || grant.payload().isEdge()) {
            return of(view, node);
        }
        var records = new TreeSet<String>();
        var settings = view.settings();
        if (settings != null) {
            records.add(settings.record());
        }
        view.grants().values().forEach(each -> records.add(each.record()));
        view.communities().values().forEach(each -> records.add(each.record()));
        return Digests.shortHex(String.join("\n", records));
    }

    /** The nodes of the latter view that are {@link #told} something else than in the former. */
    public static SortedSet<Subject> concerned(View before, View after) {
        var change = after.since(before);
        boolean settings = !Objects.equals(before.settings(), after.settings());
        boolean any = settings || !change.granted().isEmpty() || !change.communities().isEmpty();
        var concerned = new TreeSet<Subject>();
        if (any) {
            var communities = new HashSet<>(change.communities());
            after.communities()
                    .forEach((name, community) -> {
                        if (!Collections.disjoint(
                                change.granted(), community.payload().members())) {
                            communities.add(name);
                        }
                    });
            after.grants()
                    .forEach((node, grant) -> {
                        if (settings
                                || change.granted().contains(node)
                                || !grant.payload().isEdge()
                                || !Collections.disjoint(
                                        communities, grant.payload().communities())) {
                            concerned.add(node);
                        }
                    });
        }
        return concerned;
    }

    private static void addGrant(Set<String> records, View view, Subject node) {
        var grant = view.grant(node);
        if (grant != null) {
            records.add(grant.record());
        }
    }
}
