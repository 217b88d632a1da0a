// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.persistence.PersistenceIds;
import java.io.IOException;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Passes through the rows of a backup that is being restored, and appends an event that increases
 * the authority's epoch (the major part of its versions). The higher epoch invalidates commands
 * that were in progress when the backup was taken. Otherwise they would run a second time, before
 * the results of their first run have been recovered from the nodes.
 */
public final class BackupRestoreEventAppender implements BackupRowSource {
  /** The manifests of the events that set the authority's epoch. */
  private static final Set<String> EPOCH_EVENTS =
      Set.of(FabricEvent.Created.class.getName(), FabricEvent.EpochStarted.class.getName());

  private final BackupRowSource backup;
  private final EventRowCodec events;
  private final Instant now;
  private BackupRow.@Nullable Event last;
  private long epoch;
  private boolean ended;

  public BackupRestoreEventAppender(BackupRowSource backup, EventRowCodec events, Instant now) {
    this.backup = backup;
    this.events = events;
    this.now = now;
  }

  @Override
  public @Nullable BackupRow next() throws IOException {
    var row = ended ? null : backup.next();
    ended = row == null;
    if (row instanceof BackupRow.Event event && isFabricEvent(event)) {
      trackEpoch(event);
    }
    return row == null ? newEpochRow() : row;
  }

  private static boolean isFabricEvent(BackupRow.Event row) {
    return row.entity().startsWith(PersistenceIds.prefix(EntityKind.FABRIC));
  }

  private void trackEpoch(BackupRow.Event row) {
    last = row;
    if (EPOCH_EVENTS.contains(row.content().manifest())) {
      epoch =
          switch (events.journaled(row).event()) {
            case FabricEvent.Created created -> created.epoch();
            case FabricEvent.EpochStarted started -> started.epoch();
            default -> epoch;
          };
    }
  }

  private @Nullable BackupRow newEpochRow() {
    var cluster = last;
    last = null;
    return cluster == null
        ? null
        : events.row(
            new JournaledEvent(
                PersistenceIds.of(cluster.entity()), new FabricEvent.EpochStarted(epoch + 1)),
            cluster.number() + 1,
            now,
            "import");
  }
}
