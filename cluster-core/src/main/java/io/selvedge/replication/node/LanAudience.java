// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.IkeKey;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Who may read what a node announces on its LAN: the edges of its site that share a Community with
 * it. Whoever is revoked is none of them from the moment it is known here.
 */
public final class LanAudience {
    private LanAudience() {}

    /** Their keys; none for a node that is no edge. */
    public static SortedSet<IkeKey> of(Subject node, View view) {
        var keys = new TreeSet<IkeKey>();
        var grant = view.grant(node);
        if (grant == null || !grant.payload().isEdge()) {
            return keys;
        }
        var own = grant.payload();
        view.grants()
                .forEach((other, granted) -> {
                    var theirs = granted.payload();
                    if (!other.equals(node)
                            && theirs.isEdge()
                            && theirs.site().equals(own.site())
                            && !Collections.disjoint(theirs.communities(), own.communities())) {
                        keys.add(theirs.ikeKey());
                    }
                });
        return keys;
    }
}
