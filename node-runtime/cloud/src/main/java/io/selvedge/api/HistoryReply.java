// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.HistoryEntry;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.json.Json;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The events of one object, oldest first, from {@code selvedge history}.
 *
 * @param entity the ID of the entity whose sequence numbers a client can follow, or null
 * @param expiredUntil the time up to which entries have expired; null if the history is complete
 */
public record HistoryReply(
    @Nullable String entity, @Nullable Instant expiredUntil, List<Entry> entries) {
  /**
   * One event.
   *
   * @param entity the ID of the object
   * @param name the name of the object
   * @param sequence the number of the event within its entity
   * @param happened the time of the event by the hybrid logical clock
   * @param hlc the same time in the form that orders events
   * @param nodeTime the time by the reporting node's own clock
   * @param receivedAt the time at which the authority stored the event
   * @param reporter the node that reported the event; null for a decision of the authority
   * @param details the event as the journal stores it
   */
  public record Entry(
      EntityKind kind,
      String entity,
      String name,
      long sequence,
      String event,
      String message,
      Instant happened,
      String hlc,
      @Nullable Instant nodeTime,
      Instant receivedAt,
      @Nullable String reporter,
      @Nullable String reporterName,
      @Nullable Cause cause,
      Object details) {}

  /** The rule that triggered an event, and the records that the rule used. */
  public record Cause(String rule, List<String> records) {}

  /** Converts an entry of the audit log, with a function that replaces node IDs by names. */
  static Entry entry(HistoryEntry entry, UnaryOperator<String> names) {
    var id = entry.entity().id();
    var reporter = entry.reporter();
    var cause = entry.cause();
    return new Entry(
        entry.entity().kind(),
        id,
        names.apply(id),
        entry.sequence(),
        entry.event(),
        names.apply(entry.message()),
        Instant.ofEpochMilli(entry.happened().millis()),
        entry.happened().toString(),
        entry.nodeTime(),
        entry.receivedAt(),
        reporter,
        reporter == null ? null : names.apply(reporter),
        cause == null
            ? null
            : new Cause(names.apply(cause.rule()), cause.records().stream().map(names).toList()),
        Json.parse(entry.details()));
  }
}
