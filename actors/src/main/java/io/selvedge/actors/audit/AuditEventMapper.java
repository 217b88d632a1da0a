// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordVersion;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts a journaled entity event to an audit event. An instance collects the event's
 * human-readable summary, its cause and its changes to the entity's state in the audit log.
 *
 * @param origin the reporting node and the report's timestamps, or null for a decision of the
 *     authority
 * @param event the event's name, or null to derive the name from the event's class
 */
record AuditEventMapper(
    String summary,
    @Nullable AuditEventCause cause,
    @Nullable ReporterAndTimestamps origin,
    List<AuditFactChange> changes,
    @Nullable String name,
    @Nullable String event) {
  /**
   * The node that reported an event, and the times at which the event happened and was received.
   */
  record ReporterAndTimestamps(
      String reporter, Instant nodeTime, HybridTimestamp happened, Instant receivedAt) {
    /** Returns the origin of a health change, which happened before its report was created. */
    ReporterAndTimestamps backdated(HealthChange change) {
      long age = change.ageMillis();
      return new ReporterAndTimestamps(
          reporter,
          nodeTime.minusMillis(age),
          new HybridTimestamp(Math.max(0, happened.millis() - age), happened.count()),
          receivedAt);
    }
  }

  /**
   * Converts an event of any entity kind to an audit event.
   *
   * @param writtenAt the time at which the event was journaled
   * @param details the event as JSON
   */
  static AuditEvent read(
      EntityId entity, long sequence, Object event, Instant writtenAt, String details) {
    var read = read(entity, event);
    var reported = read.origin;
    var decidedAt = event instanceof SiteEvent.Changed outage ? outage.since() : writtenAt;
    var entry =
        new AuditHistoryEntry(
            entity,
            sequence,
            read.event == null ? eventName(event) : read.event,
            read.summary,
            reported == null
                ? new HybridTimestamp(Math.max(0, decidedAt.toEpochMilli()), 0)
                : reported.happened(),
            reported == null ? null : reported.nodeTime(),
            reported == null ? writtenAt : reported.receivedAt(),
            reported == null ? null : reported.reporter(),
            read.cause,
            details);
    return new AuditEvent(entry, read.changes, read.name);
  }

  static AuditEventMapper read(EntityId entity, Object event) {
    return switch (event) {
      case FabricEvent of -> FabricAuditEventMapper.read(of);
      case NodeEvent of -> NodeAuditEventMapper.read(entity, of);
      case TunnelEvent of -> TunnelAuditEventMapper.read(entity, of);
      case SiteEvent.Changed of -> SiteOutageAuditLog.read(entity, of);
      case ResourceEvent of -> ResourceAuditEventMapper.read(entity, of);
      case PolicyEntityEvent of -> PolicyAuditEventMapper.read(of);
      default -> summarize(event.toString());
    };
  }

  static AuditEventMapper summarize(String summary) {
    return new AuditEventMapper(TextSanitizer.of(summary), null, null, List.of(), null, null);
  }

  static AuditEventMapper published(SignedRecord record) {
    return summarize("published record " + name(record)).because(of(record, "published"));
  }

  static AuditEventMapper recovered(SignedRecord record) {
    return summarize("recovered record " + name(record) + " from the fabric")
        .because(of(record, "recovered"));
  }

  AuditEventMapper because(@Nullable AuditEventCause why) {
    var sanitized =
        why == null
            ? null
            : AuditEventCause.of(
                (why.preexisting() ? "as found: " : "") + TextSanitizer.of(why.rule()),
                why.records().stream().map(TextSanitizer::of).toList());
    return new AuditEventMapper(summary, sanitized, origin, changes, name, event);
  }

  /**
   * Returns a copy whose cause is a change of the fabric's desired state (the intent).
   *
   * @param intent the version of the desired state that caused the event
   * @param rule a human-readable reason, such as "declared in a manifest"
   */
  AuditEventMapper causedByIntent(IntentVersion intent, String rule) {
    var version = new RecordVersion(intent.epoch(), intent.revision());
    return because(AuditEventCause.of(rule, List.of("intent@" + version)));
  }

  /** Returns a copy with the cause and the time of a change in health. */
  AuditEventMapper becauseOf(HealthChange change, ReporterAndTimestamps reportOrigin) {
    return because(new AuditEventCause(change.cause(), List.of(), change.ageMillis() == 0))
        .reportedBy(reportOrigin.backdated(change));
  }

  AuditEventMapper reportedBy(ReporterAndTimestamps reportOrigin) {
    return new AuditEventMapper(summary, cause, reportOrigin, changes, name, event);
  }

  AuditEventMapper withChanges(AuditFactChange... factChanges) {
    return new AuditEventMapper(summary, cause, origin, List.of(factChanges), name, event);
  }

  AuditEventMapper asEvent(String eventName) {
    return new AuditEventMapper(summary, cause, origin, changes, name, eventName);
  }

  AuditEventMapper withName(String displayName) {
    return new AuditEventMapper(summary, cause, origin, changes, displayName, event);
  }

  private static AuditEventCause of(SignedRecord record, String rule) {
    return AuditEventCause.of(rule, List.of(name(record) + "@" + record.header().version()));
  }

  private static String name(SignedRecord record) {
    return record.type() + " " + record.subject();
  }

  /**
   * Returns the event's class name in kebab case, for example {@code node-admitted} for {@code
   * NodeAdmitted}.
   */
  static String eventName(Object event) {
    return event
        .getClass()
        .getSimpleName()
        .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
        .toLowerCase(Locale.ROOT);
  }
}
