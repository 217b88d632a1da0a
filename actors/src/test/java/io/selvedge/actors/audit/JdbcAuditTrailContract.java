// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.JdbcStatements;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEntity;
import io.selvedge.actors.site.SiteState;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the audit trail contract against the SQL tables of H2 or PostgreSQL. */
abstract class JdbcAuditTrailContract extends AuditTrailContract {
  @TempDir private static Path directory;

  /** The journal of all tests of a class, because migrating a schema takes longer than a test. */
  private static @Nullable JournalDatabase journal;

  abstract JournalSettings settings(Path directory) throws IOException;

  @BeforeEach
  void clearTables() throws Exception {
    if (journal == null) {
      journal = JournalDatabase.open(settings(directory), TestJournals.singleNode("c1"));
    }
    try (var connection = database().getConnection()) {
      for (var table : List.of("audit_fact", "history", "entity_name")) {
        JdbcStatements.update(connection, "DELETE FROM " + table);
      }
    }
  }

  @AfterAll
  static void close() throws Exception {
    try (var _ = journal) {
      journal = null;
    }
  }

  private static DataSource database() {
    return Objects.requireNonNull(journal).reads();
  }

  @Override
  AuditTrail trail() {
    return new JdbcAuditTrail(database());
  }

  @Override
  void record(List<AuditEvent> events) throws Exception {
    try (var connection = database().getConnection()) {
      connection.setAutoCommit(false);
      new JdbcAuditRecorder(connection).record(events);
      connection.commit();
    }
  }

  /** Records two connectors, and the site {@code shop} with two edges that have connected. */
  private void recordShop() throws Exception {
    var events =
        new ArrayList<>(
            List.of(
                factory.declared(1, "c1", "", NodeRole.CONNECTOR, 0),
                factory.declared(2, "c2", "", NodeRole.CONNECTOR, 0)));
    for (int edge = 3; edge <= 5; edge++) {
      events.add(factory.declared(edge, "e" + edge, edge < 5 ? "shop" : "spare", 0));
      for (int connector = 1; connector <= 2; connector++) {
        events.add(
            factory.reported(
                connector, edge, edge < 5 ? TunnelStage.ESTABLISHED : TunnelStage.PLANNED, 1));
      }
    }
    for (int edge = 3; edge <= 4; edge++) {
      events.add(
          factory.nodeReport(
              edge,
              new Report.Health(null, new HealthChange(HealthChange.Level.HEALTHY, 0, "")),
              1));
    }
    record(events);
  }

  private final Map<String, SiteState> sites = new HashMap<>();

  /** Records which edges of the shop are lost since minute 10, and returns the new messages. */
  private List<String> recordOutages(double minute, List<String> edges, String... offline)
      throws Exception {
    var lost = new HashMap<String, Instant>();
    Stream.of(offline).forEach(edge -> lost.put(edge, AuditEventFactory.minute(10)));
    var reached = new HashSet<>(edges);
    reached.removeAll(lost.keySet());
    var outages =
        new SiteOutageAuditLog(Map.of("shop", edges), ((JdbcAuditTrail) trail()).outages());
    var entity = new SiteEntity();
    var events = new ArrayList<AuditEvent>();
    for (var change : outages.changes(lost, reached, AuditEventFactory.minute(minute))) {
      var site = change.to().id();
      var command = (SiteCommand) change.command();
      for (var event :
          entity.decide(sites.computeIfAbsent(site, _ -> entity.empty()), command).events()) {
        var next = entity.evolve(sites.getOrDefault(site, entity.empty()), event);
        assertThat(entity.decide(next, command).events()).as("a repeated command").isEmpty();
        sites.put(site, next);
        events.add(factory.site(site, event, minute).withCorrectedTime(HybridTimestamp.ZERO));
      }
    }
    record(events);
    return events.stream().map(event -> event.entry().message()).toList();
  }

  @Test
  void readsOnlyTheTunnelsOfTheGivenConnectors() throws Exception {
    recordShop();

    var status =
        ((JdbcAuditTrail) trail()).statusWithTunnelsOf(List.of("beijing/uid-2"), Instant.EPOCH);

    assertThat(status.nodes()).hasSize(5);
    assertThat(status.tunnels()).map(FabricStatus.Tunnel::low).containsExactly("c2", "c2", "c2");
  }

  private List<String> messages(String name) {
    var result =
        trail()
            .history(
                new AuditTrail.Query(null, name, AuditEventFactory.minute(5), null, 0, 10, false));
    return ((AuditTrail.HistoryResult.Entries) result)
        .entries().stream().map(AuditHistoryEntry::message).toList();
  }

  @Test
  void recordsOutageOfSiteOnce() throws Exception {
    recordShop();
    var both = List.of("e3", "e4");
    assertThat(recordOutages(10.5, both, "e3", "e4")).as("too short").isEmpty();
    var began = "site shop is offline (e3, e4)";
    assertThat(recordOutages(11, both, "e3", "e4")).containsExactly(began);
    assertThat(recordOutages(12, both, "e3", "e4")).isEmpty();
    assertThat(List.of(messages("e3"), messages("shop"), messages("")))
        .allMatch(List.of(began)::equals);
    assertThat(List.of(messages("e5"), messages("spare"))).allMatch(List::isEmpty);

    record(
        List.of(
            factory.reported(1, 3, TunnelStage.ESTABLISHED, 20),
            factory.removed(4, 20),
            factory.nodeReport(
                3,
                new Report.Health(null, new HealthChange(HealthChange.Level.DOWN, 0, "isolated")),
                10.2)));
    assertThat(recordOutages(21, List.of("e3")))
        .containsExactly("e3 at site shop: online", "e4 at site shop: removed");
    assertThat(recordOutages(22, List.of("e3"))).isEmpty();
    assertThat(trail().statusAt(AuditEventFactory.minute(10.1)).nodes())
        .filteredOn(node -> node.site().equals("shop"))
        .extracting(node -> Objects.requireNonNull(node.outage()).state())
        .containsExactly("offline", "offline");
  }

  @Test
  void changesHealthVersionOnlyWithHealth() throws Exception {
    var trail = (JdbcAuditTrail) trail();
    long before = trail.healthVersion();
    record(factory.sampleHour());
    assertThat(trail.healthVersion()).isEqualTo(before);
    record(List.of(factory.tunnelHealth(1, 2, HealthChange.Level.DOWN, "no reply", 11)));
    assertThat(trail.healthVersion()).isNotEqualTo(before);
  }
}
