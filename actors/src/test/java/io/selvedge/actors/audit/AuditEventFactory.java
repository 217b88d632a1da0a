// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.CloudToEdgeAccessSettings;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Intent.NodeIntent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TimestampedAuditReport;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Creates audit events for tests and numbers them per entity in creation order. Times are given in
 * minutes after {@link #START}.
 */
public final class AuditEventFactory {
  static final Instant START = Instant.parse("2026-11-22T10:00:00Z");
  private static final IntentVersion INTENT_VERSION = new IntentVersion(1, 7);

  private final Map<EntityId, Long> sequenceNumbers = new HashMap<>();
  private long reports;

  public static Instant minute(double minute) {
    return START.plusMillis(Math.round(minute * 60_000));
  }

  static RecordSubjectId node(int number) {
    return new RecordSubjectId("beijing", "uid-" + number);
  }

  static EntityId id(int node) {
    return new EntityId(EntityKind.NODE, node(node).toString());
  }

  static EntityId tunnelId(int one, int other) {
    return new EntityId(EntityKind.TUNNEL, TunnelId.of(node(one), node(other)).toString());
  }

  AuditEvent declared(int node, String name, String site, double minute) {
    return declared(node, name, site, NodeRole.EDGE, minute);
  }

  public AuditEvent declared(int node, String name, String site, NodeRole role, double minute) {
    var intent =
        new NodeIntent(
            name,
            "",
            new TreeSet<>(role == NodeRole.SPARE ? List.of(NodeRole.EDGE, role) : List.of(role)),
            site,
            "",
            "",
            new TreeSet<>(),
            List.of(),
            new TreeSet<>(),
            CloudToEdgeAccessSettings.PODS_ONLY,
            0);
    var spec = new NodeSpec(intent, 7, null, new TreeSet<>(List.of("line")), new TreeSet<>());
    return toAuditEvent(id(node), new NodeEvent.Declared(INTENT_VERSION, spec), minute);
  }

  public AuditEvent site(String name, SiteEvent event, double minute) {
    var entity = new EntityId(EntityKind.SITE, name);
    var nodes = ((SiteEvent.Changed) event).nodes().stream().map("\"%s\""::formatted).toList();
    return AuditEventMapper.read(
        entity,
        sequenceNumbers.merge(entity, 1L, Long::sum),
        event,
        minute(minute),
        "{\"nodes\":%s}".formatted(nodes));
  }

  AuditEvent removed(int node, double minute) {
    return toAuditEvent(id(node), new NodeEvent.Removed(INTENT_VERSION, null), minute);
  }

  public AuditEvent community(String name, double minute, int... members) {
    var subjects = new TreeSet<RecordSubjectId>();
    for (int member : members) {
      subjects.add(node(member));
    }
    return toAuditEvent(
        new EntityId(EntityKind.COMMUNITY, name),
        new ResourceEvent.Declared(INTENT_VERSION, new Community(name, subjects)),
        minute);
  }

  /**
   * Returns a tunnel report from one end. The authority receives the report one hour after the
   * event.
   */
  public AuditEvent reported(int reporter, int peer, TunnelStage stage, double minute) {
    return reported(reporter, peer, stage, "a rule", minute);
  }

  /** Returns a report of a tunnel state that the node agent found at startup. */
  AuditEvent foundAtStartup(int reporter, int peer, TunnelStage stage, double minute) {
    return reported(reporter, peer, stage, AuditEventCause.of("a rule").asPreexisting(), minute);
  }

  /** Returns a report that an established tunnel changed its health half a minute earlier. */
  public AuditEvent tunnelHealth(
      int reporter, int peer, HealthChange.Level level, String cause, double minute) {
    var change = new HealthChange(level, 30_000, cause);
    var event = new TunnelEvent.HealthChanged(change, origin(reporter, minute + 0.5));
    return toAuditEvent(tunnelId(reporter, peer), event, minute + 60.5);
  }

  public AuditEvent nodeReport(int node, Report report, double minute) {
    var at = minute(minute);
    var what = new TimestampedAuditReport(at, new HybridTimestamp(at.toEpochMilli(), 0), report);
    var event = new NodeEvent.Reported(new ReportId(1, ++reports), what, minute(minute + 60));
    return toAuditEvent(id(node), event, minute + 60);
  }

  AuditEvent reported(int reporter, int peer, TunnelStage stage, String rule, double minute) {
    var cause = AuditEventCause.of(rule, List.of("Community beijing/community:line@1.3"));
    return reported(reporter, peer, stage, cause, minute);
  }

  private AuditEvent reported(
      int reporter, int peer, TunnelStage stage, AuditEventCause cause, double minute) {
    var path = stage == TunnelStage.RELAYED ? PathKind.RELAY : PathKind.DIRECT;
    var event = new TunnelEvent.StageChanged(stage, path, cause, origin(reporter, minute));
    return toAuditEvent(tunnelId(reporter, peer), event, minute + 60);
  }

  private TunnelReportMetadata origin(int reporter, double minute) {
    return new TunnelReportMetadata(
        node(reporter),
        new ReportId(1, ++reports),
        minute(minute + 1),
        new HybridTimestamp(minute(minute).toEpochMilli(), 2),
        minute(minute + 60));
  }

  /**
   * Returns the bookkeeping event that records that a node's reports were forwarded to the Tunnel
   * entity.
   */
  AuditEvent forwarded(int node, double minute) {
    var upTo = new ReportId(1, ++reports);
    return toAuditEvent(id(node), new NodeEvent.TunnelReportsAcked(node(node + 1), upTo), minute);
  }

  /** Stores a checkpoint that states that a tunnel's reports up to a time have expired. */
  public static void expire(Connection connection, int one, int other, double minute)
      throws SQLException {
    var checkpoint =
        new AuditRetentionCheckpoint(1, minute(minute).toEpochMilli(), 0, new TreeMap<>());
    new JdbcAuditCheckpoints(connection).save(tunnelId(one, other), checkpoint);
  }

  private AuditEvent toAuditEvent(EntityId entity, Object event, double writtenAt) {
    long sequence = sequenceNumbers.merge(entity, 1L, Long::sum);
    return AuditEventMapper.read(entity, sequence, event, minute(writtenAt), "{}");
  }

  /**
   * Returns one hour of history of a small fabric, in which a tunnel is lost, a node is added late
   * and another node is removed.
   */
  List<AuditEvent> sampleHour() {
    return Stream.of(
            declared(1, "edge1", "plant-a", 0),
            declared(2, "edge2", "plant-b", 0),
            community("line", 1, 1, 2),
            reported(1, 2, TunnelStage.PLANNED, 2),
            reported(2, 1, TunnelStage.PLANNED, 2),
            reported(1, 2, TunnelStage.RELAYED, 3),
            reported(2, 1, TunnelStage.RELAYED, 3),
            reported(1, 2, TunnelStage.ESTABLISHED, 5),
            reported(2, 1, TunnelStage.ESTABLISHED, 6),
            reported(1, 2, TunnelStage.REKEYED, 9),
            reported(1, 2, TunnelStage.LOST, 10),
            declared(3, "edge3", "", 20),
            removed(2, 30))
        .toList();
  }
}
