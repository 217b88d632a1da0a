// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.serialization.EventExamples;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AuditEventMapperTest {
  private static final Instant WRITTEN = Instant.parse("2026-11-22T11:00:00Z");
  private static final EntityId ANY = new EntityId(EntityKind.NODE, "beijing/uid-1");

  static Stream<Object> events() {
    return EventExamples.events();
  }

  @ParameterizedTest
  @MethodSource("events")
  void mapsEveryEventToReadableText(Object event) {
    var entry = read(event).entry();
    assertThat(entry.event()).matches("[a-z]+(-[a-z]+)*");
    assertThat(entry.message()).isNotEmpty().doesNotContain("[event", "Optional", "null");
  }

  @Test
  void summarizesEveryKindOfReport() {
    assertThat(EventExamples.reports())
        .extracting(report -> {
          var timestamped = new TimestampedAuditReport(WRITTEN, HybridTimestamp.ZERO, report);
          var event = new NodeEvent.Reported(new ReportId(1, 1), timestamped, WRITTEN);
          return read(event).entry().message();
        })
        .containsExactly(
            "node agent started with version 0.1.0",
            "desired state changed: 3 resources or peers added, 1 removed",
            "tunnel path changed: on the LAN (peer uid-2)",
            "rejected records from 10.99.2.2 (7 times)",
            "repaired configuration drift in nft (2 operations)",
            "component 'underlay' has a fault",
            "tunnel down: no pod traffic passes (peer uid-2)",
            "the node has planned tunnels to uid-2",
            "dropped 12 reports because the outbox was full",
            "received a report that requires a newer version of Selvedge");
  }

  @Test
  void replacesControlCharactersInReports() {
    var refused = new Report.RecordRejected("\u001b[2J\u0000", 1, AuditEventCause.of("a\nb"));
    var timestamped = new TimestampedAuditReport(WRITTEN, HybridTimestamp.ZERO, refused);
    var entry = read(new NodeEvent.Reported(new ReportId(1, 1), timestamped, WRITTEN)).entry();
    assertThat(entry.message()).isEqualTo("rejected a record from \uFFFD[2J\uFFFD");
    assertThat(entry.cause()).isEqualTo(AuditEventCause.of("a\uFFFDb"));
  }

  @ParameterizedTest
  @MethodSource("events")
  void setsReporterAndNodeTimeOnlyForReportedEvents(Object event) {
    var entry = read(event).entry();
    boolean isReported =
        event instanceof TunnelEvent
            || event instanceof NodeEvent.Reported
            || event instanceof NodeEvent.ReportsLost;
    assertThat(entry.reporter()).isEqualTo(isReported ? "beijing/uid-1" : null);
    assertThat(entry.receivedAt())
        .isEqualTo(isReported ? Instant.parse("2026-11-22T10:15:31Z") : WRITTEN);
    assertThat(entry.nodeTime())
        .isEqualTo(isReported ? Instant.parse("2026-11-22T10:15:30.125Z") : null);
    if (event instanceof TunnelEvent.HealthChanged) {
      assertThat(entry.cause()).hasToString("as found: no reply");
    } else if (isReported && !(event instanceof NodeEvent.ReportsLost)) {
      assertThat(entry.cause()).hasToString("relay at once (Community beijing/community:line@1.3)");
    }
  }

  @Test
  void roundTripsFactsThroughJson() {
    var started = new Report.Started("0.2.0", AuditEventCause.of("the node agent started"));
    var facts =
        Stream.concat(
                EventExamples.events().map(event -> read(event)),
                Stream.of(new AuditEventFactory().nodeReport(1, started, 1)))
            .flatMap(event -> event.changes().stream())
            .map(AuditFactChange::fact)
            .filter(fact -> fact != null)
            .toList();
    assertThat(facts)
        .extracting(Object::getClass)
        .contains((Class[]) AuditedStateFact.class.getPermittedSubclasses());
    assertThat(facts)
        .allSatisfy(fact -> assertThat(AuditJson.fact(AuditJson.text(fact))).isEqualTo(fact));
  }

  @Test
  void includesEpochAndRemovalReasonInText() {
    assertThat(read(new FabricEvent.EpochStarted(2)).entry().message())
        .isEqualTo("authority epoch 2 started");
    assertThat(
            read(new NodeEvent.Removed(IntentVersion.NONE, RemovalReason.REVOKED)).entry().cause())
        .asString()
        .startsWith("the node's keys were revoked (");
    assertThat(
            read(new NodeEvent.Removed(IntentVersion.NONE, RemovalReason.UNDECLARED))
                .entry()
                .cause())
        .asString()
        .startsWith("the node's manifest was deleted (");
  }

  @Test
  void namesTheCommunitiesOfADeclaredNode() {
    assertThat(new AuditEventFactory().declared(1, "edge1", "plant", 0).entry().message())
        .isEqualTo("node edge1 declared as edge at site plant, in Community line");
  }

  private static AuditEvent read(Object event) {
    return AuditEventMapper.read(ANY, 1, event, WRITTEN, "{}");
  }
}
