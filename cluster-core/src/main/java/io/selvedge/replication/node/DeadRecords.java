// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Scope;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Finds the stored records that should be garbage-collected, reading only those that can be affected.
 */
final class DeadRecords {
    private DeadRecords() {}

    /**
     * Returns all stored records that are garbage according to the view.
     */
    static List<SignedRecord> all(RecordSet held, View view) {
        var due = in(held.scopes().stream().filter(scope -> !scope.isShelf()).toList(), held, view);
        // Rosters do not cover service shards, which are large, so read only the records of revoked
        // writers.
        for (var share : held.shares()) {
            if (view.trust().isRevokedByAuthority(share.writer())) {
                held.recordsOf(share.writer()).stream()
                        .filter(record -> record.scope().isShelf() && view.isDead(record))
                        .forEach(due::add);
            }
        }
        return due;
    }

    /**
     * Returns the records that have become garbage since an earlier view.
     * @param changed the scopes whose records changed since that view
     */
    static List<SignedRecord> since(
            View before, Collection<Scope> changed, RecordSet held, View view) {
        if (!view.trust().sameAuthorities(before.trust())) {
            return all(held, view);
        }
        var due = new ArrayList<>(in(changed, held, view));
        for (var key : view.trust().revokedSince(before.trust())) {
            held.recordsOf(key).stream()
                    .filter(record -> !changed.contains(record.scope()) && view.isDead(record))
                    .forEach(due::add);
        }
        return due;
    }

    private static List<SignedRecord> in(Collection<Scope> scopes, RecordSet held, View view) {
        var due = new ArrayList<SignedRecord>();
        for (var scope : scopes) {
            var deaths = view.deaths(scope);
            held.mortals(scope).filter(deaths::include).forEach(due::add);
        }
        return due;
    }
}
