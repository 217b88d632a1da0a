// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import io.selvedge.actors.audit.AuditHistoryEntry;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.SiteOutageAuditLog;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.json.Json;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The events of one object, oldest first, from {@code selvedge history}.
 *
 * @param entity the ID of the entity whose sequence numbers a client can follow, or null
 * @param expiredUntil the time up to which entries have expired; null if the history is complete
 */
public record HistoryReply(
    @Nullable String entity, @Nullable Instant expiredUntil, List<Entry> entries) {
  /** Matches the message about a failed tunnel. In the history of a node, it names the peer. */
  private static final Pattern FAILURE =
      Pattern.compile("tunnel (?:down|degraded|health unknown).*?(?: \\(peer (.+)\\))?");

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

  /**
   * Converts an entry of the audit log.
   *
   * @param names replaces node IDs by names
   * @param outages returns the outages of a node, which explain the failures of its tunnels
   */
  static Entry entry(
      AuditHistoryEntry entry,
      UnaryOperator<String> names,
      Function<String, List<FabricStatus.NodeHealthPeriod>> outages) {
    var id = entry.entity().id();
    var reporter = entry.reporter();
    var cause = entry.cause();
    var happened = Instant.ofEpochMilli(entry.happened().millis());
    var shown =
        cause == null
            ? null
            : new Cause(names.apply(cause.rule()), cause.records().stream().map(names).toList());
    var message = names.apply(entry.message());
    var failure = FAILURE.matcher(message);
    if (failure.matches()) {
      for (var node :
          Objects.requireNonNullElse(failure.group(1), names.apply(id)).split("\\|", -1)) {
        if (outages.apply(node).stream().anyMatch(outage -> explains(outage, happened))) {
          shown = new Cause(node + " is offline", List.of());
        }
      }
    }
    return new Entry(
        entry.entity().kind(),
        id,
        names.apply(id),
        entry.sequence(),
        entry.event(),
        message,
        happened,
        entry.happened().toString(),
        entry.nodeTime(),
        entry.receivedAt(),
        reporter,
        reporter == null ? null : names.apply(reporter),
        shown,
        Json.parse(entry.details()));
  }

  /** An outage starts when its last tunnel fails, so the other tunnels fail a little earlier. */
  private static boolean explains(FabricStatus.NodeHealthPeriod outage, Instant failure) {
    return failure.isAfter(outage.since().minus(SiteOutageAuditLog.DELAY))
        && (outage.until() == null || failure.isBefore(outage.until()));
  }
}
