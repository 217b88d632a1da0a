// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.gossip.GossipRejectionReason;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.record.SignedRecord;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Extracts the new records from LAN announcements, and limits their rate. Not thread-safe. */
final class LanAnnouncementFilter {
  /**
   * The maximum number of new or invalid LAN announcements processed per tick. Known records need
   * no signature check and are not counted, so replaying old announcements cannot block LAN
   * discovery.
   */
  static final int MAX_ANNOUNCEMENTS_PER_TICK = 64;

  private final RecordSubjectId self;
  private final Predicate<SignedRecord> isNew;
  private final ReplicationEffectQueue effects;
  private int announcementsThisTick;

  LanAnnouncementFilter(
      RecordSubjectId self, Predicate<SignedRecord> isNew, ReplicationEffectQueue effects) {
    this.self = self;
    this.isNew = isNew;
    this.effects = effects;
  }

  void tick() {
    announcementsThisTick = 0;
  }

  /** Returns the new records of an announcement, or null if there are none to process. */
  GossipStateMachine.@Nullable LanRecordsReceived admit(Bytes announcement) {
    switch (LanAnnouncementCodec.parse(announcement)) {
      case LanAnnouncementCodec.Invalid(var detail) -> {
        if (tryCount()) {
          effects.reject("lan", GossipRejectionReason.MALFORMED, detail);
        }
      }
      case LanAnnouncementCodec.Parsed(var node, _) when node.equals(self) -> {}
      case LanAnnouncementCodec.Parsed(var node, var records) -> {
        var newRecords = records.stream().filter(isNew).map(SignedRecord::bytes).toList();
        if (!newRecords.isEmpty() && tryCount()) {
          return new GossipStateMachine.LanRecordsReceived(node, newRecords);
        }
      }
    }
    return null;
  }

  private boolean tryCount() {
    boolean allowed = ++announcementsThisTick <= MAX_ANNOUNCEMENTS_PER_TICK;
    if (!allowed) {
      effects.countRejections(GossipRejectionReason.RATE, 1);
    }
    return allowed;
  }
}
