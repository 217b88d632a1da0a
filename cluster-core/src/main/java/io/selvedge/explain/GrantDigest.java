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
import java.util.function.Supplier;

/**
 * Computes a short digest of the authority's records that affect one node: the fabric settings, the
 * node's grant, its Communities and the grants of their members. Two views give the same digest if
 * they contain the same versions of these records.
 */
public final class GrantDigest {
    private GrantDigest() {}

    /**
     * Returns the digest of the settings, grants and Communities that affect the node in the given
     * view, as 16 hex digits.
     */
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

    /**
     * Returns the digest of all settings, grants and Communities that the node should receive. A
     * node in the cloud receives all of them; for an edge the result equals {@link #of}.
     */
    public static String expectedOn(View view, Subject node) {
        return deferred(view, node).get();
    }

    /**
     * Returns {@link #expectedOn} without computing the digest of a whole fabric until it is
     * needed. The result retains the view's grants and Communities, but not the view.
     */
    public static Supplier<String> deferred(View view, Subject node) {
        var grant = view.grant(node);
        if (grant == null || grant.payload().isEdge()) {
            var digest = of(view, node);
            return () -> digest;
        }
        var settings = view.settings();
        var grants = view.grants();
        var communities = view.communities();
        return () -> {
            var records = new TreeSet<String>();
            if (settings != null) {
                records.add(settings.record());
            }
            grants.values().forEach(each -> records.add(each.record()));
            communities.values().forEach(each -> records.add(each.record()));
            return Digests.shortHex(String.join("\n", records));
        };
    }

    /**
     * Returns the nodes whose {@link #expectedOn} digest may differ between the two views, because
     * a setting, grant or Community that they should receive has changed.
     */
    public static SortedSet<Subject> affectedNodes(View before, View after) {
        var change = after.since(before);
        boolean settings = !Objects.equals(before.settings(), after.settings());
        boolean any =
                settings || !change.changedGrants().isEmpty() || !change.communities().isEmpty();
        var affectedNodes = new TreeSet<Subject>();
        if (any) {
            var communities = new HashSet<>(change.communities());
            after.communities()
                    .forEach((name, community) -> {
                        if (!Collections.disjoint(
                                change.changedGrants(), community.payload().members())) {
                            communities.add(name);
                        }
                    });
            after.grants()
                    .forEach((node, grant) -> {
                        if (settings
                                || change.changedGrants().contains(node)
                                || !grant.payload().isEdge()
                                || !Collections.disjoint(
                                        communities, grant.payload().communities())) {
                            affectedNodes.add(node);
                        }
                    });
        }
        return affectedNodes;
    }

    private static void addGrant(Set<String> records, View view, Subject node) {
        var grant = view.grant(node);
        if (grant != null) {
            records.add(grant.record());
        }
    }
}
