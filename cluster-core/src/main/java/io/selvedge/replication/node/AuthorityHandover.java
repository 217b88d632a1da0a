// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.RecordKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.util.Collection;
import java.util.stream.Stream;

/**
 * Defers the revocation of an authority until its successor's records have arrived.
 * <p>The root revokes an authority whose key was lost after a new authority has reissued all grants. A node that was offline may receive the revocation first. It would then trust no peer and could never receive the new grants.
 * <p>Deferring does not help an attacker, because anyone who can block the new grants can also block the revocation. After a timeout the revocation is accepted anyway, so that a stolen key does not stay valid for lack of a successor.
 */
final class AuthorityHandover {
    /**
     * The maximum deferral in ticks. Only ticks with reachable peers are counted, and peers normally deliver all records within seconds.
     */
    static final int PATIENCE = 1_200;

    private final Subject self;
    private final RecordKey root;
    private int patience = PATIENCE;
    private boolean awaited;
    private boolean judged;

    AuthorityHandover(Subject self, RecordKey root) {
        this.self = self;
        this.root = root;
    }

    /**
     * Returns whether a record is a revocation that must be deferred.
     * @param view the current view of the stored records
     * @param reachable the currently reachable nodes
     */
    boolean isAwaited(SignedRecord record, View view, Collection<Subject> reached) {
        if (patience == 0
                || !record.header().type().equals(RecordType.REVOCATION)
                || !record.header().writer().equals(root)) {
            return false;
        }
        if (awaited && judged) {
            return true; // evaluate only once per tick, because the record may arrive often
        }
        judged = true;
        awaited = isStranding(record, view, reached);
        if (!awaited) {
            patience = PATIENCE;
        }
        return awaited;
    }

    /**
     * Advances the timeout by one tick. Returns true when the timeout expires, so that the caller can fetch the revocation again.
     */
    boolean tick(boolean withinReach) {
        judged = false;
        if (!awaited || !withinReach || patience == 0) {
            return false;
        }
        patience--;
        return patience == 0;
    }

    private boolean isStranding(SignedRecord record, View view, Collection<Subject> reached) {
        var then = view.with(record);
        if (then.trust().sameAuthorities(view.trust())) {
            return false;
        }
        return (view.settings() != null && then.settings() == null)
                || Stream.concat(Stream.of(self), reached.stream())
                        .anyMatch(node -> view.grant(node) != null && then.grant(node) == null);
    }
}
