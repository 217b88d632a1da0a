// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.policy;

import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import java.util.List;

/** A command for a {@link PolicyEntity}. */
public sealed interface PolicyCommand extends EntityCommand {
  @Override
  default EntityKind kind() {
    return EntityKind.POLICY;
  }

  /** Stores records of a change that exceeds the size of a message, without publishing them. */
  record StageRecords(long revision, List<UnsignedRecord> records) implements PolicyCommand {
    public StageRecords {
      records = List.copyOf(records);
    }
  }

  /**
   * Publishes all records of a change or none. The entity ignores the command if it has published
   * anything since the sender's query, or if it lacks a staged record.
   *
   * @param epoch the fabric's current epoch
   * @param revision the {@link PolicyDigests#revision} from which the change was computed
   * @param staged the digests of the staged records to publish first, in order
   * @param records the records to publish afterwards, in order
   * @param withdrawn the keys of the records that are no longer needed
   */
  record Commit(
      long epoch,
      long revision,
      List<Bytes> staged,
      List<UnsignedRecord> records,
      List<String> withdrawn)
      implements PolicyCommand {
    public Commit {
      staged = List.copyOf(staged);
      records = List.copyOf(records);
      withdrawn = List.copyOf(withdrawn);
    }
  }

  /** Journals the changes of policies for the audit log, unless they are already journaled. */
  record JournalPolicyChanges(List<AuditedPolicyState> entries) implements PolicyCommand {
    public JournalPolicyChanges {
      entries = List.copyOf(entries);
    }

    /**
     * The current state of a policy or of {@link PolicyEntity#ENFORCEMENT}.
     *
     * @param title the kind and name of the policy
     * @param digest empty if the policy was deleted or enforcement is disabled
     */
    public record AuditedPolicyState(String title, Bytes digest) {}
  }

  /** Delivers records that nodes store, so that the entity can detect that it has lost events. */
  record DetectLostRecords(List<SignedRecord> records) implements PolicyCommand {
    public DetectLostRecords {
      records = List.copyOf(records);
    }
  }
}
