// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.ImmutableCopies;
import java.time.Instant;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The effect of an entity's expired events on the audit log. The checkpoint replaces those events
 * when the audit tables are rebuilt from the journal. It is stored as JSON, so fields may be added
 * but never renamed or removed.
 *
 * @param sequence the sequence number of the last expired event; all later events exist
 * @param millis the latest time of an expired event or of a value, as Unix time in milliseconds
 * @param tick the logical count that belongs to {@code millis}
 * @param parts the last value that the expired events gave to each part of the entity's state
 */
record AuditRetentionCheckpoint(
    long sequence, long millis, int tick, SortedMap<String, FactValue> parts) {
  /** The checkpoint of an entity whose history is complete. */
  static final AuditRetentionCheckpoint NONE =
      new AuditRetentionCheckpoint(0, 0, 0, new TreeMap<>());

  /**
   * The value of one part.
   *
   * @param begins the start of its validity, as Unix time in milliseconds
   * @param fact the value, or null if the part was cleared
   */
  record FactValue(long begins, @Nullable AuditedStateFact fact) {}

  AuditRetentionCheckpoint {
    parts = ImmutableCopies.sortedMap(parts);
  }

  HybridTimestamp happened() {
    return new HybridTimestamp(millis, tick);
  }

  /** Returns the time up to which entries have expired, or null if none has. */
  @Nullable Instant expiredUntil() {
    return sequence == 0 ? null : Instant.ofEpochMilli(millis);
  }

  /**
   * Returns the checkpoint after one more event has expired. Each part gets the last interval that
   * {@link JdbcAuditFactStore} stores for the same events.
   */
  AuditRetentionCheckpoint plus(AuditEvent event) {
    var next = new TreeMap<>(parts);
    var latest = happened().max(event.entry().happened());
    for (var change : event.changes()) {
      var last = next.get(change.part());
      var previous = last == null ? null : last.fact();
      long begins = last == null ? event.millis() : change.begins(event, last.begins());
      if (last == null || (begins >= last.begins() && !change.confirms(previous))) {
        next.put(change.part(), new FactValue(begins, change.after(previous)));
        latest = latest.max(new HybridTimestamp(begins, 0));
      }
    }
    return new AuditRetentionCheckpoint(
        event.entry().sequence(), latest.millis(), latest.count(), next);
  }
}
