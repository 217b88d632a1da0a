// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import io.selvedge.actors.authority.InMemoryAuthority.JournaledEvent;
import io.selvedge.actors.backup.BackupRow;
import io.selvedge.actors.backup.BackupRowSource;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricEvent.NodeAdded;
import io.selvedge.actors.persistence.PersistenceIds;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Passes through the rows of a backup that is being restored, and appends an event that increases
 * the authority's epoch (the major part of its versions). The higher epoch invalidates commands
 * that were in progress when the backup was taken. Otherwise they would run a second time, before
 * the results of their first run have been recovered from the nodes.
 */
public final class BackupRestoreEventAppender implements BackupRowSource {
  /**
   * Exchanges the uids of two node names, and with them their addresses and keys. The next intent
   * lacks the previous name, and so revokes any keys that the new name had.
   *
   * @param nodeUid the uid of the new name, in case the backup is older than that node
   */
  public record Rename(String from, String to, String nodeUid) {}

  private final BackupRowSource backup;
  private final EventRowCodec events;
  private final Instant now;
  private final @Nullable Rename rename;
  private final Map<String, NodeAdded> members = new HashMap<>();
  private @Nullable Queue<FabricEvent> appended;
  private BackupRow.@Nullable Event last;
  private long epoch;
  private long revision;

  public BackupRestoreEventAppender(
      BackupRowSource backup, EventRowCodec events, Instant now, @Nullable Rename rename) {
    this.backup = backup;
    this.events = events;
    this.now = now;
    this.rename = rename;
  }

  /** Returns the new epoch. Call this method after the last row. */
  public long epoch() {
    return epoch + 1;
  }

  @Override
  public @Nullable BackupRow next() throws IOException {
    if (appended == null) {
      var row = backup.next();
      if (row instanceof BackupRow.Event event
          && event.entity().startsWith(PersistenceIds.prefix(EntityKind.FABRIC))) {
        track(event);
      }
      if (row != null) {
        return row;
      }
      appended = newEvents();
    }
    if (last == null || appended.isEmpty()) {
      return null;
    }
    var event = new JournaledEvent(PersistenceIds.of(last.entity()), appended.remove());
    last = events.row(event, last.number() + 1, now, "import");
    return last;
  }

  private void track(BackupRow.Event row) {
    last = row;
    switch (events.journaled(row).event()) {
      case FabricEvent.Created created -> epoch = created.epoch();
      case FabricEvent.EpochStarted started -> epoch = started.epoch();
      case FabricEvent.IntentAccepted accepted -> revision = accepted.revision();
      case FabricEvent.IntentPartAccepted accepted -> revision = accepted.revision();
      case NodeAdded added -> members.put(added.name(), added);
      default -> {}
    }
  }

  private Queue<FabricEvent> newEvents() {
    var all = new ArrayDeque<FabricEvent>();
    all.add(new FabricEvent.EpochStarted(epoch()));
    if (rename instanceof Rename(var from, var to, var nodeUid)) {
      var moved = Objects.requireNonNull(members.get(from), "the backup lacks its own node");
      var replaced = members.getOrDefault(to, new NodeAdded(to, nodeUid, moved.revision()));
      // Retains the published connectors, because the journaled intent has the previous name.
      all.add(new FabricEvent.IntentPartAccepted(revision + 1));
      all.add(new NodeAdded(to, moved.uid(), moved.revision()));
      all.add(new NodeAdded(from, replaced.uid(), replaced.revision()));
    }
    return all;
  }
}
