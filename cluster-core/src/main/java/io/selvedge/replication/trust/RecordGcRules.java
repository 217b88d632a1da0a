// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordType;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collection;

/**
 * Decides which records in a scope are garbage and must be deleted. These are the records of a writer that an authority revoked, the records that a roster no longer lists, and all records in the scope of a node whose last grant was deleted. The decision depends only on this scope and the {@code fabric} scope, so all replicas reach the same result.
 * <p>The records on which the decision depends are never garbage: trust bundles, rosters and revocations. Neither is the grant of a key that a site authority revoked, because that grant determines whether the revocation is valid. Evidence of equivocation is deleted when its writer is revoked; otherwise it would remain only on the nodes that received both records in time.
 */
public final class RecordGcRules {
    private final Trust trust;
    private final Rosters rosters;
    private final boolean gone;

    private RecordGcRules(Trust trust, Rosters rosters, boolean gone) {
        this.trust = trust;
        this.rosters = rosters;
        this.gone = gone;
    }

    static RecordGcRules in(Scope scope, Collection<DecodedRecord> said, Trust trust) {
        var rosters = Rosters.of(said);
        boolean gone =
                scope instanceof Scope.OfNode(var node)
                        && rosters.list(RecordType.NODE_GRANT, node, trust::isHeeded)
                                == Rosters.Listed.NO
                        && said.stream().noneMatch(each -> grants(each, rosters, trust));
        return new RecordGcRules(trust, rosters, gone);
    }

    private static boolean grants(DecodedRecord statement, Rosters rosters, Trust trust) {
        return statement.payload() instanceof NodeGrant
                && statement.header().scope().equals(new Scope.OfNode(statement.header().subject()))
                && trust.isHeeded(statement.header().writer())
                && trust.rank(statement) != null
                && !rosters.isDead(statement.header());
    }

    /**
     * Returns whether records of this type are never garbage-collected.
     */
    public static boolean areImmortal(RecordType type) {
        return type.equals(RecordType.REVOCATION)
                || type.equals(RecordType.ROSTER)
                || type.equals(RecordType.TRUST_BUNDLE);
    }

    /**
     * Returns whether the scope belongs to a node that has been removed from the fabric.
     */
    public boolean gone() {
        return gone;
    }

/**
     * Returns whether a record in this scope is garbage.
     */
    public boolean include(SignedRecord record) {
        var header = record.header();
        if (areImmortal(header.type())) {
            return false;
        }
        boolean dead = trust.isRevokedByAuthority(header.writer()) || rosters.isDead(header);
        return header.type().equals(RecordType.NODE_GRANT)
                ? dead && !isNeeded(record) // a removed node may be granted again
                : dead || gone;
    }

    private boolean isNeeded(SignedRecord grant) {
        return grant.statement()
                .filter(said ->
                        said.payload() instanceof NodeGrant says
                                && trust.isContested(says.recordKey()))
                .isPresent();
    }
}
