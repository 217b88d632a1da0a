// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.audit.AuditTrail.Query;
import io.selvedge.actors.authority.SampleJournals;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.serialization.EventExamples;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the expiry of events with real entities and projections, for H2 and PostgreSQL. */
abstract class JournalRetentionContract {
  private static final int RETENTION_DAYS = 50;
  private static final AuditRetention RETENTION =
      new AuditRetention(Duration.ofDays(RETENTION_DAYS));

  @TempDir private Path directory;
  private FlappingFabric fabric;

  abstract JournalSettings settings(Path directory) throws IOException;

  @BeforeEach
  void open() throws Exception {
    fabric = new FlappingFabric(settings(directory));
    fabric.declare();
  }

  @AfterEach
  void close() throws Exception {
    fabric.close();
  }

  @Test
  void keepsEveryTableBoundedForYears() throws Exception {
    long declared = fabric.count("event_journal");
    // Two entities retain the reports of the period and the events since two snapshots.
    long bound = declared + 2 * (RETENTION_DAYS + 2 * (100 + FlappingFabric.BATCH_DAYS));
    for (int year = 0; year < 4; year++) {
      fabric.flap(365);
      fabric.project();
      prune();
      for (var table : new String[] {"event_journal", "event_tag", "history", "audit_fact"}) {
        assertThat(fabric.count(table)).as(table).isLessThan(bound);
      }
      assertThat(fabric.count("snapshot")).isLessThan(12);
    }
    assertThat(fabric.count("history WHERE kind = 'TUNNEL' AND sequence_number > 1410"))
        .as("the reports of the retention period")
        .isEqualTo(RETENTION_DAYS);
  }

  @Test
  void retainsDecisionsAndReportsWhatHasExpired() throws Exception {
    var decisions = history(fabric, "node1", null).entries();
    var fabricEvents = fabric.count("event_journal WHERE persistence_id LIKE 'Fabric%'");
    fabric.flap(400);
    fabric.project();
    var trail = fabric.trail();
    var recent = fabric.now().minus(RETENTION.period());
    var status = trail.statusAt(recent);
    assertThat(history(fabric, "node1|node2", null).expiredUntil()).isNull();

    prune();

    assertThat(history(fabric, "node1", null).entries()).containsAll(decisions).isNotEmpty();
    assertThat(fabric.count("event_journal WHERE persistence_id LIKE 'Fabric%'"))
        .isEqualTo(fabricEvents);
    var tunnel = history(fabric, "node1|node2", null);
    var lastExpired =
        Instant.ofEpochMilli(tunnel.entries().getFirst().happened().millis())
            .minus(Duration.ofDays(1));
    assertThat(tunnel.expiredUntil()).isBefore(recent).isEqualTo(lastExpired);
    assertThat(history(fabric, "node1|node2", recent).expiredUntil()).isNull();
    assertThat(history(fabric, "node2", null).expiredUntil()).isNull();
    assertThat(trail.statusAt(recent)).isEqualTo(status);
    var early = fabric.now().minus(Duration.ofDays(390));
    assertThatThrownBy(() -> trail.statusAt(early)).isInstanceOf(AuditExpiredException.class);
    var replay = new JdbcAuditStatusReader(fabric.journal().reads());
    assertThatThrownBy(() -> replay.statusAt(early)).isInstanceOf(AuditExpiredException.class);
    assertThat(replay.changeAfter(Instant.EPOCH)).isEqualTo(trail.expiredUntil());
  }

  @Test
  void restoresAPrunedJournalWithTheSameAuditLog() throws Exception {
    fabric.flap(400);
    fabric.project();
    prune();
    var expiredUntil = fabric.trail().expiredUntil();
    assertThat(expiredUntil).isNotNull();

    try (var restored = fabric.restoreTo(TestJournals.file(directory.resolve("restored")))) {
      restored.project();
      for (var name : new String[] {"node1", "node1|node2"}) {
        assertThat(history(restored, name, null)).isEqualTo(history(fabric, name, null));
      }
      for (var at : new Instant[] {expiredUntil, fabric.now()}) {
        assertThat(restored.trail().statusAt(at))
            .isEqualTo(fabric.trail().statusAt(at))
            .satisfies(status -> assertThat(status.tunnels()).hasSize(1));
      }
      assertThat(restored.trail().expiredUntil()).isEqualTo(expiredUntil);

      // The entities recover from their snapshots, and continue the numbering.
      restored.flap(1);
      restored.project();
      assertThat(history(restored, "node1|node2", null).entries().getLast().sequence())
          .isEqualTo(401);
    }
  }

  @Test
  void deletesOnlyProjectedEventsAndToleratesFailuresAndOtherPruners() throws Exception {
    fabric.flap(400);
    var cutoff = fabric.now();
    var reads = fabric.journal().reads();
    assertThat(pruner(reads).prune(cutoff).deleted()).isZero();
    fabric.project();
    long events = fabric.count("event_journal");
    long facts = fabric.count("audit_fact");

    Callable<?> crash =
        () -> {
          throw new SQLException("the connection was lost");
        };
    var failed = pruner(before("commit", crash)).prune(cutoff);
    assertThat(failed.failed()).isEqualTo(2);
    assertThat(failed.problem()).contains("the connection was lost");
    assertThat(fabric.count("event_journal")).isEqualTo(events);
    assertThat(fabric.count("history")).isEqualTo(events);
    assertThat(fabric.count("audit_fact")).isEqualTo(facts);
    assertThat(fabric.trail().expiredUntil()).isNull();

    // Another cloud node deletes more after this one has selected its events.
    var started = new AtomicInteger();
    Callable<?> other = () -> started.getAndIncrement() == 0 ? pruner(reads).prune(cutoff) : 0;
    var late = pruner(before("setAutoCommit", other)).prune(cutoff.minus(Duration.ofDays(350)));
    assertThat(late).isEqualTo(new JournalPruner.Result(0, 0, null));
    assertThat(fabric.count("event_journal")).isLessThan(events).isEqualTo(fabric.count("history"));
  }

  @Test
  void expiresEveryKindOfReportAndOfServiceEventAndNothingElse() throws Exception {
    var service =
        SampleJournals.populatedAuthority().history().stream()
            .filter(each -> each.entity().kind() == EntityKind.SERVICE)
            .map(each -> each.event())
            .toList();
    var node = EventExamples.events().filter(each -> each instanceof NodeEvent).toList();
    fabric.write(new EntityId(EntityKind.SERVICE, "shop/web"), twice(service));
    fabric.write(new EntityId(EntityKind.COMMUNITY, "line"), twice(service));
    fabric.write(new EntityId(EntityKind.NODE, "beijing/n1"), twice(node));
    fabric.project();
    var end = Instant.parse("2200-01-01T00:00:00Z");
    var status = fabric.trail().statusAt(end);

    assertThat(pruner(fabric.journal().reads()).prune(end).problem()).isNull();

    assertThat(history(fabric, "shop/web", null).entries()).hasSize(2);
    assertThat(history(fabric, "line", null).entries()).hasSize(2 * service.size());
    assertThat(
            history(fabric, "beijing/n1", null).entries().stream()
                .filter(entry -> entry.sequence() <= node.size())
                .map(AuditHistoryEntry::event))
        .containsOnly("declared", "removed", "granted", "refused", "recovered", "published");
    assertThat(fabric.trail().statusAt(end)).isEqualTo(status);
  }

  private static List<Object> twice(List<Object> events) {
    return Collections.nCopies(2, events).stream().flatMap(List::stream).toList();
  }

  private void prune() {
    new JournalPruningScheduler(fabric.journal(), RETENTION, InstantSource.fixed(fabric.now()))
        .prune(fabric.system());
  }

  private JournalPruner pruner(DataSource database) {
    return new JournalPruner(database, AuditProjectionHandler.mapper(fabric.system()));
  }

  private static HistoryResult.Entries history(
      FlappingFabric of, String name, @Nullable Instant since) {
    var query = new Query(null, name, since, null, 0, AuditTrail.MAX_LIMIT, true);
    return (HistoryResult.Entries) new HistoryQueryByNodeName(of.trail()).query(query).result();
  }

  /** Returns connections that run an action before each call of one of their methods. */
  private DataSource before(String method, Callable<?> action) {
    var loader = getClass().getClassLoader();
    return (DataSource)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {DataSource.class},
            (_, _, _) -> {
              var connection = fabric.journal().reads().getConnection();
              return Proxy.newProxyInstance(
                  loader,
                  new Class<?>[] {Connection.class},
                  (_, called, arguments) -> {
                    if (called.getName().equals(method)) {
                      var _ = action.call();
                    }
                    try {
                      return called.invoke(connection, arguments);
                    } catch (InvocationTargetException failed) {
                      throw failed.getCause();
                    }
                  });
            });
  }
}
