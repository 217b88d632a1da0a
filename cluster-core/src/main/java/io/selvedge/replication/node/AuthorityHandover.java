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
 * Whether the end of an authority has to wait. The root ends one whose key is lost once another has
 * granted all anew. Who was cut off meanwhile may hear of the end first; it would then believe
 * nobody, and so hear nothing more, for ever. So the root's word is taken once what follows is
 * here. Who can keep that away can keep away the root's word as well; and when nothing follows in
 * time, the word is taken all the same, or a stolen key would rule for want of a successor.
 */
final class AuthorityHandover {
    /** Ticks within reach of others, who tell all within seconds. */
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
     * Whether a record is to be taken later.
     *
     * @param view of what is held
     * @param reached the nodes within reach
     */
    boolean isAwaited(SignedRecord record, View view, Collection<Subject> reached) {
        if (patience == 0
                || !record.header().type().equals(RecordType.REVOCATION)
                || !record.header().writer().equals(root)) {
            return false;
        }
        if (awaited && judged) {
            return true; // once a tick, for it may be offered often
        }
        judged = true;
        awaited = isStranding(record, view, reached);
        if (!awaited) {
            patience = PATIENCE;
        }
        return awaited;
    }

    /** Goes on waiting; true when it has waited in vain, and is to be told the word again. */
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
