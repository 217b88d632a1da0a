// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.publication;

import io.selvedge.actors.command.FabricCommand.ReportLostRecords;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Recovers records that an entity published but that are missing from a journal that was restored
 * from a backup. The entity journals the copies that nodes still store and notifies the Fabric
 * entity. It then publishes nothing until the authority has increased its epoch (the major part of
 * record versions), so that no version number is reused.
 */
public final class PostRestoreRecordRecovery {
  private PostRestoreRecordRecovery() {}

  /**
   * Returns those records collected from nodes that were signed by the authority and are missing
   * from the journal. Several versions of the same record are returned in ascending order.
   */
  public static List<SignedRecord> missingRecords(
      RecordPublicKey authority,
      PublishedRecordVersions published,
      Collection<SignedRecord> found) {
    var missing = new ArrayList<SignedRecord>();
    var known = published;
    for (var record : found) {
      if (record.writer().equals(authority)
          && !OfflineRevocationSigner.matches(record.header())
          && known.lacks(record)) {
        missing.add(record);
        known = known.recovered(record);
      }
    }
    return missing;
  }

  /**
   * Returns the command that notifies the Fabric entity that an entity's journal had lost records.
   * Returns empty if no records were recovered, or once the entity's epoch (the major part of
   * record versions) exceeds the epoch of the recovered records.
   */
  public static Optional<CommandEnvelope> recoveryCommand(
      String cluster, EntityId entity, PublishedRecordVersions published) {
    return published.recoveredEpoch() > 0 && published.isStale()
        ? Optional.of(
            new CommandEnvelope(cluster, new ReportLostRecords(entity, version(published), null)))
        : Optional.empty();
  }

  /** Returns an upper bound for the versions of the recovered records. */
  public static RecordVersion version(PublishedRecordVersions published) {
    return new RecordVersion(published.recoveredEpoch(), published.sequence());
  }
}
