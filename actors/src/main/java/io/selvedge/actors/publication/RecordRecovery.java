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
 * Recovers an entity's own records that exist in the fabric but are missing from a journal that was
 * restored from a backup. The entity journals these records, notifies the Fabric entity, and
 * publishes nothing until the authority has started a higher epoch.
 */
public final class RecordRecovery {
    private RecordRecovery() {}

    /**
     * Returns the found records that were signed by the authority and are missing from the journal.
     * Records for the same slot are in ascending version order.
     */
    public static List<SignedRecord> missingRecords(
            RecordKey authority, PublicationState published, Collection<SignedRecord> found) {
        var missing = new ArrayList<SignedRecord>();
        var known = published;
        for (var record : found) {
            if (record.header().writer().equals(authority) && known.lacks(record)) {
                missing.add(record);
                known = known.recovered(record);
            }
        }
        return missing;
    }

    /**
     * Returns the command that notifies the Fabric entity of recovered records, or empty once the
     * entity's epoch is higher than the epoch of those records.
     */
    public static Optional<CommandEnvelope> recoveryCommand(
            String cluster, EntityId entity, PublicationState published) {
        return published.found() > 0 && published.isStale()
                ? Optional.of(
                        new CommandEnvelope(
                                cluster, new FallBehind(entity, version(published), null)))
                : Optional.empty();
    }

    /** Returns an upper bound for the versions of the recovered records. */
    public static Version version(PublicationState published) {
        return new Version(published.found(), published.sequence());
    }
}
