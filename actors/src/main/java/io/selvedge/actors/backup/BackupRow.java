// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import io.selvedge.model.Bytes;
import io.selvedge.model.ImmutableCopies;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * An event or snapshot of one entity in a journal backup, exactly as Akka Persistence stored it.
 */
public sealed interface BackupRow {
  /** Returns the persistence id of the entity. */
  String entity();

  /** Returns the sequence number within the entity's journal, starting at 1. */
  long number();

  /** A serialized object: the Akka serializer's id, the manifest and the payload. */
  record SerializedPayload(int serializer, String manifest, Bytes bytes) {}

  /**
   * A journaled event in a backup.
   *
   * @param deleted whether the row only preserves the sequence number, because a snapshot has
   *     replaced the event
   * @param writer the id of the entity incarnation that wrote the event
   * @param writtenAt the write time, as Unix time in milliseconds
   * @param adapter the manifest of an Akka event adapter; Selvedge uses none
   * @param meta the event's metadata; null in every row that Selvedge writes
   */
  record Event(
      String entity,
      long number,
      boolean deleted,
      String writer,
      long writtenAt,
      String adapter,
      SortedSet<String> tags,
      SerializedPayload content,
      @Nullable SerializedPayload meta)
      implements BackupRow {
    public Event {
      tags = ImmutableCopies.sortedSet(tags);
    }
  }

  /** A snapshot of an entity's state after the event with the same sequence number. */
  record Snapshot(
      String entity,
      long number,
      long writtenAt,
      SerializedPayload content,
      @Nullable SerializedPayload meta)
      implements BackupRow {}
}
