// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import io.selvedge.actors.command.FabricCommand.FallBehind;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Version;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * What an entity does about records of its own that it does not know: its journal was restored from
 * a backup. It takes them back, says so to its Cluster, and publishes nothing before the authority
 * has an epoch above theirs.
 */
public final class Recovery {
    private Recovery() {}

    /** Those that the journal lost, of the authority's own key, each above the one before. */
    public static List<SignedRecord> lacking(
            RecordKey authority, PublicationState published, Collection<SignedRecord> found) {
        var lacking = new ArrayList<SignedRecord>();
        var known = published;
        for (var record : found) {
            if (record.header().writer().equals(authority) && known.lacks(record)) {
                lacking.add(record);
                known = known.recovered(record);
            }
        }
        return lacking;
    }

    /** What the Cluster must hear, until there is an epoch above what was found. */
    public static Optional<CommandEnvelope> behind(
            String cluster, EntityId entity, PublicationState published) {
        return published.found() > 0 && published.isBehind()
                ? Optional.of(
                        new CommandEnvelope(
                                cluster, new FallBehind(entity, version(published), null)))
                : Optional.empty();
    }

    /** Above what was found. */
    public static Version version(PublicationState published) {
        return new Version(published.found(), published.sequence());
    }
}
