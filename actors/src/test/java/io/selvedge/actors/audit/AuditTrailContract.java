// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventFactory.minute;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.audit.AuditTrail.Query;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The behaviour that every {@link AuditTrail} implementation must provide, regardless of its
 * storage.
 */
abstract class AuditTrailContract {
  final AuditEventFactory factory = new AuditEventFactory();

  abstract AuditTrail trail();

  /** Records the events in a separate transaction. */
  abstract void record(List<AuditEvent> events) throws Exception;

  @Test
  void ordersHistoryByEventTime() throws Exception {
    record(factory.sampleHour());
    var entries = entries(AuditQueries.all(null, "edge1|edge2"));
    assertThat(entries)
        .extracting(AuditHistoryEntry::event)
        .containsExactly(
            "planned",
            "planned",
            "relayed",
            "relayed",
            "established",
            "established",
            "rekeyed",
            "lost");
    var lost = entries.getLast();
    assertThat(lost.cause()).isNotNull();
    assertThat(lost.happened().millis()).isEqualTo(minute(10).toEpochMilli());
    assertThat(lost.nodeTime()).isEqualTo(minute(11));
    assertThat(lost.receivedAt()).isEqualTo(minute(70));
    assertThat(lost.reporter()).isEqualTo("beijing/uid-1");
  }

  @Test
  void dropsTunnelWhenOnlyOneEndReportsRemoval() throws Exception {
    record(factory.sampleHour());
    record(List.of(factory.reported(1, 2, TunnelStage.REMOVED, 12)));

    assertThat(trail().statusAt(minute(11)).tunnels()).hasSize(1);
    assertThat(trail().statusAt(minute(13)).tunnels()).isEmpty();
  }

  @Test
  void keepsTunnelAgeWhenPeerConfirmsStateAtStartup() throws Exception {
    record(factory.sampleHour());
    record(
        List.of(
            factory.reported(1, 2, TunnelStage.REMOVED, 12),
            factory.reported(1, 2, TunnelStage.ESTABLISHED, 13),
            factory.foundAtStartup(2, 1, TunnelStage.ESTABLISHED, 14),
            factory.foundAtStartup(2, 1, TunnelStage.ESTABLISHED, 15)));

    assertThat(trail().statusAt(minute(16)).tunnels().getFirst().since()).isEqualTo(minute(13));
  }

  @Test
  void roundTripsEveryField() throws Exception {
    var events = factory.sampleHour();
    record(events);
    for (var name : List.of("edge1", "edge3", "edge2|edge1", "line")) {
      assertThat(events)
          .extracting(AuditEvent::entry)
          .containsAll(entries(AuditQueries.all(null, name)));
    }
  }

  @Test
  void insertsDelayedEventAtItsEventTime() throws Exception {
    record(List.of(factory.reported(1, 2, TunnelStage.LOST, 10)));
    record(List.of(factory.reported(2, 1, TunnelStage.RELAYED, 4)));
    record(List.of(factory.declared(1, "edge1", "", 0), factory.declared(2, "edge2", "", 0)));
    assertThat(entries(AuditQueries.all(EntityKind.TUNNEL, "edge1|edge2")))
        .extracting(AuditHistoryEntry::event)
        .containsExactly("relayed", "lost");
    assertThat(trail().statusAt(minute(5)).tunnels())
        .extracting(FabricStatus.Tunnel::state)
        .containsExactly(TunnelHealth.RELAYED);
  }

  @Test
  void filtersHistoryBySinceUntilAndLimit() throws Exception {
    record(factory.sampleHour());
    var name = "edge1|edge2";
    assertThat(entries(new Query(null, name, minute(3), minute(9), 0, 100, true))).hasSize(4);
    assertThat(entries(new Query(null, name, null, null, 0, 2, true)))
        .as("the most recent entries")
        .extracting(AuditHistoryEntry::event)
        .containsExactly("rekeyed", "lost");
  }

  @Test
  void appliesLimitAfterHidingBookkeepingEvents() throws Exception {
    record(factory.sampleHour());
    record(List.of(factory.forwarded(1, 12), factory.forwarded(1, 13), factory.forwarded(1, 14)));
    assertThat(entries(new Query(null, "edge1", null, null, 0, 1, true)))
        .extracting(AuditHistoryEntry::event)
        .containsExactly("tunnel-reports-acked");
    assertThat(entries(new Query(null, "edge1", null, null, 0, 1, false)))
        .extracting(AuditHistoryEntry::event)
        .containsExactly("declared");
  }

  @Test
  void hidesRoutineReportsByDefault() throws Exception {
    record(List.of(factory.declared(1, "edge1", "plant-a", 0)));
    for (var reason : List.of("BAD_SIGNATURE: x", "NOT_A_NEIGHBOUR: x", "NOT_A_NODE: x")) {
      record(
          List.of(
              factory.nodeReport(
                  1, new Report.RecordRejected("edge2", 1, AuditEventCause.of(reason)), 5)));
    }

    var first = new HealthChange(HealthChange.Level.HEALTHY, 0, HealthChange.FIRST_RESULT);
    record(List.of(factory.nodeReport(1, new Report.Health(AuditEventFactory.node(2), first), 6)));

    assertThat(entries(new Query(null, "edge1", null, null, 0, 10, true))).hasSize(5);
    assertThat(entries(new Query(null, "edge1", null, null, 0, 2, false)))
        .extracting(AuditHistoryEntry::event)
        .containsExactly("declared", "record-rejected");
  }

  @Test
  void pagesHistoryBySequenceNumber() throws Exception {
    record(factory.sampleHour());
    var name = "edge1|edge2";
    long last = entries(AuditQueries.all(null, name)).getLast().sequence();
    assertThat(entries(new Query(null, name, null, null, last, 10, true))).isEmpty();
    record(
        List.of(
            factory.reported(2, 1, TunnelStage.LOST, 1),
            factory.reported(1, 2, TunnelStage.MOVED, 12)));
    assertThat(entries(new Query(null, name, null, null, last, 1, true)))
        .as("entries are paged in journal order, not by event time")
        .extracting(AuditHistoryEntry::sequence)
        .containsExactly(last + 1);
    assertThat(entries(new Query(null, name, null, null, last, 10, true))).hasSize(2);
  }

  @Test
  void returnsStatusAtRequestedTime() throws Exception {
    record(factory.sampleHour());
    assertThat(trail().statusAt(minute(-1)))
        .isEqualTo(
            new FabricStatus(
                minute(-1), null, Instant.EPOCH, List.of(), List.of(), List.of(), List.of()));
    var early = trail().statusAt(minute(5.5));
    assertThat(early.nodes()).extracting(FabricStatus.Node::name).containsExactly("edge1", "edge2");
    assertThat(early.communities().getFirst().members()).containsExactly("edge1", "edge2");
    var tunnel = early.tunnels().getFirst();
    assertThat(tunnel.state())
        .as("the worse of the states that the two ends report")
        .isEqualTo(TunnelHealth.RELAYED);
    assertThat(tunnel.ends())
        .extracting(FabricStatus.TunnelEnd::state)
        .containsExactly(TunnelHealth.ESTABLISHED, TunnelHealth.RELAYED);
    assertThat(trail().statusAt(minute(8)).tunnels().getFirst().state())
        .isEqualTo(TunnelHealth.ESTABLISHED);
    assertThat(trail().statusAt(minute(10)).tunnels().getFirst())
        .returns(TunnelHealth.LOST, FabricStatus.Tunnel::state)
        .returns(minute(10), FabricStatus.Tunnel::since);
    assertThat(trail().statusAt(minute(40)).nodes())
        .extracting(FabricStatus.Node::name)
        .containsExactly("edge1", "edge3");
  }

  @Test
  void startsHistoryAtEarliestEvent() throws Exception {
    assertThat(trail().firstEventTime()).isNull();
    record(factory.sampleHour());
    assertThat(trail().firstEventTime()).isEqualTo(minute(0));
    assertThat(trail().statusAt(minute(-1)).hasNothing()).isTrue();
    assertThat(trail().statusAt(minute(1)).hasNothing()).isFalse();
  }

  @Test
  void keepsTunnelAgeWhenAgentRestarts() throws Exception {
    record(List.of(factory.declared(1, "edge1", "", 0), factory.declared(2, "edge2", "", 0)));
    record(List.of(factory.reported(1, 2, TunnelStage.ESTABLISHED, 5)));
    record(List.of(factory.foundAtStartup(1, 2, TunnelStage.ESTABLISHED, 20)));
    assertThat(trail().statusAt(minute(25)).tunnels().getFirst().since()).isEqualTo(minute(5));
    record(List.of(factory.foundAtStartup(1, 2, TunnelStage.RELAYED, 30)));
    assertThat(trail().statusAt(minute(35)).tunnels().getFirst().since()).isEqualTo(minute(30));
    assertThat(entries(AuditQueries.all(null, "edge1|edge2")))
        .as("the history contains every report")
        .hasSize(3);
  }

  @Test
  void pastStatusHasSitesAndTunnels() throws Exception {
    record(factory.sampleHour());
    var status = trail().statusAt(minute(25));
    assertThat(status.nodes())
        .extracting(FabricStatus.Node::site)
        .containsOnly("edge3", "plant-a", "plant-b");
    assertThat(status.tunnels())
        .extracting(FabricStatus.Tunnel::low, FabricStatus.Tunnel::high, FabricStatus.Tunnel::state)
        .containsExactly(tuple("edge1", "edge2", TunnelHealth.LOST));
  }

  @Test
  void suggestsSimilarNamesForUnknownName() throws Exception {
    record(factory.sampleHour());
    assertThat(trail().history(AuditQueries.all(null, "egde1")))
        .isEqualTo(new HistoryResult.EntityNotFound("egde1", List.of("edge1")));
    assertThat(trail().history(AuditQueries.all(null, "edge1|egde2")))
        .as("the error names the unknown end of the tunnel")
        .isEqualTo(new HistoryResult.EntityNotFound("egde2", List.of("edge2")));
    assertThat(trail().history(AuditQueries.all(null, "edge1|edge3")))
        .as("two nodes that never had a tunnel")
        .isEqualTo(new HistoryResult.EntityNotFound("edge1|edge3", List.of()));
    assertThat(trail().history(AuditQueries.all(EntityKind.SERVICE, "line")))
        .isInstanceOf(HistoryResult.EntityNotFound.class);
    assertThat(trail().history(AuditQueries.all(null, "something else")))
        .isEqualTo(new HistoryResult.EntityNotFound("something else", List.of()));
  }

  @Test
  void reportsAmbiguityWhenSeveralKindsShareName() throws Exception {
    record(factory.sampleHour());
    record(List.of(factory.community("edge1", 3)));
    assertThat(trail().history(AuditQueries.all(null, "edge1")))
        .isEqualTo(
            new HistoryResult.AmbiguousEntityName(
                "edge1", List.of(EntityKind.NODE, EntityKind.COMMUNITY)));
    assertThat(entries(AuditQueries.all(EntityKind.NODE, "edge1"))).hasSize(1);
  }

  @Test
  void resolvesReusedNameToLatestNode() throws Exception {
    record(List.of(factory.declared(1, "edge1", "old", 0), factory.removed(1, 1)));
    record(List.of(factory.declared(4, "edge1", "new", 2)));
    assertThat(entries(AuditQueries.all(null, "edge1")).getFirst().entity())
        .isEqualTo(AuditEventFactory.id(4));
    assertThat(entries(AuditQueries.all(null, "beijing/uid-1"))).hasSize(2);
  }

  @Test
  void showsOutageOfEstablishedTunnelWithCauseStartAndEnd() throws Exception {
    recordEstablishedTunnel();
    var fault = new HealthChange(HealthChange.Level.DOWN, 60_000, "FORWARD \u001b[2J\u202e");
    record(
        List.of(
            factory.tunnelHealth(1, 2, HealthChange.Level.DOWN, "no reply", 10),
            factory.tunnelHealth(2, 1, HealthChange.Level.DOWN, "FORWARD drops", 11),
            factory.nodeReport(2, new Report.Health(null, fault), 12),
            factory.nodeReport(
                2, new Report.Started("", AuditEventCause.of("the node agent started")), 14),
            factory.foundAtStartup(2, 1, TunnelStage.ESTABLISHED, 14),
            factory.tunnelHealth(1, 2, HealthChange.Level.HEALTHY, "recovered", 20),
            factory.tunnelHealth(2, 1, HealthChange.Level.HEALTHY, "recovered", 20)));

    assertThat(tunnelAt(9).state()).isEqualTo(TunnelHealth.ESTABLISHED);
    assertThat(tunnelAt(15))
        .returns(TunnelHealth.DOWN, FabricStatus.Tunnel::state)
        .returns("no reply", FabricStatus.Tunnel::cause)
        .returns(minute(10), FabricStatus.Tunnel::since)
        .returns(minute(20), FabricStatus.Tunnel::until);
    assertThat(tunnelAt(21))
        .returns(TunnelHealth.ESTABLISHED, FabricStatus.Tunnel::state)
        .returns(null, FabricStatus.Tunnel::cause)
        .returns(minute(20), FabricStatus.Tunnel::since);
    assertThat(trail().statusAt(minute(15)).nodes().getLast().health())
        .isEqualTo(
            new FabricStatus.NodeHealthPeriod("down", "FORWARD \uFFFD[2J\uFFFD", minute(11), null));
    assertThat(entries(AuditQueries.all(null, "cloud1|edge2")))
        .extracting(AuditHistoryEntry::event)
        .endsWith("down", "down", "established", "healthy", "healthy");
  }

  @Test
  void keepsTunnelAgeWhenFirstHealthIsReported() throws Exception {
    recordEstablishedTunnel();
    record(List.of(factory.tunnelHealth(1, 2, HealthChange.Level.HEALTHY, "first", 10)));
    assertThat(tunnelAt(11).since()).isEqualTo(minute(1));
  }

  @Test
  void doesNotLetBackdatedReportRewritePastHealth() throws Exception {
    recordEstablishedTunnel();
    record(List.of(factory.tunnelHealth(2, 1, HealthChange.Level.DOWN, "dropped", 10)));
    record(List.of(factory.tunnelHealth(2, 1, HealthChange.Level.HEALTHY, "recovered", 20)));
    record(List.of(factory.tunnelHealth(2, 1, HealthChange.Level.DEGRADED, "lossy", 12)));
    assertThat(tunnelAt(15).state()).isEqualTo(TunnelHealth.DOWN);
    assertThat(tunnelAt(25).state()).isEqualTo(TunnelHealth.DEGRADED);
  }

  @Test
  void discardsHealthWhenTunnelIsRemoved() throws Exception {
    recordEstablishedTunnel();
    record(
        List.of(
            factory.tunnelHealth(2, 1, HealthChange.Level.DOWN, "dropped", 10),
            factory.tunnelHealth(2, 1, HealthChange.Level.HEALTHY, "recovered", 12),
            factory.tunnelHealth(1, 2, HealthChange.Level.DOWN, "no reply", 14),
            factory.reported(1, 2, TunnelStage.REMOVED, 16),
            factory.reported(1, 2, TunnelStage.ESTABLISHED, 17)));
    assertThat(Stream.of(11, 13, 15, 18).map(minute -> tunnelAt(minute).state()))
        .containsExactly(
            TunnelHealth.DOWN,
            TunnelHealth.ESTABLISHED,
            TunnelHealth.DOWN,
            TunnelHealth.ESTABLISHED);
  }

  @Test
  void findsTheOutagesOfANode() throws Exception {
    for (int start : List.of(10, 30)) {
      var began =
          new SiteEvent.Changed(SiteEvent.Status.OFFLINE, List.of("e1"), true, minute(start));
      record(
          List.of(factory.site("shop", began, start + 1).withCorrectedTime(HybridTimestamp.ZERO)));
      if (start == 10) {
        var ended = new SiteEvent.Changed(SiteEvent.Status.ONLINE, List.of("e1"), true, minute(20));
        record(List.of(factory.site("shop", ended, 20).withCorrectedTime(HybridTimestamp.ZERO)));
      }
    }

    assertThat(trail().outagesOf("e1"))
        .containsExactlyInAnyOrder(
            new FabricStatus.NodeHealthPeriod("offline", null, minute(10), minute(20)),
            new FabricStatus.NodeHealthPeriod("offline", null, minute(30), null));
    assertThat(trail().outagesOf("e2")).isEmpty();
  }

  @Test
  void keepsNamesOfRemovedAndReenrolledNodes() throws Exception {
    record(factory.sampleHour());
    record(List.of(factory.declared(4, "edge2", "", 40)));
    var history = new HistoryQueryByNodeName(trail());

    assertThat(trail().statusAt(minute(35)).communities().getFirst().members())
        .containsExactly("edge1", "edge2");
    assertThat(history.withNames("peer uid-2, beijing/uid-4@1.2 (uid uid-2)"))
        .isEqualTo("peer edge2, edge2@1.2 (uid uid-2)");
    var node = history.query(AuditQueries.all(null, "edge2"));
    assertThat(node.entity()).isEqualTo("beijing/uid-4");
    assertThat(((HistoryResult.Entries) node.result()).entries())
        .extracting(AuditHistoryEntry::event)
        .containsExactly("declared", "removed", "declared");
    assertThat(history.query(AuditQueries.all(null, "edge1|edge2")).result())
        .isEqualTo(trail().history(AuditQueries.all(null, "edge1|beijing/uid-2")))
        .isInstanceOf(HistoryResult.Entries.class);
  }

  private void recordEstablishedTunnel() throws Exception {
    record(
        List.of(
            factory.declared(1, "cloud1", "", NodeRole.CONNECTOR, 0),
            factory.declared(2, "edge2", "", 0),
            factory.reported(1, 2, TunnelStage.ESTABLISHED, 1),
            factory.reported(2, 1, TunnelStage.ESTABLISHED, 1)));
  }

  private FabricStatus.Tunnel tunnelAt(int minute) {
    return trail().statusAt(minute(minute)).tunnels().getFirst();
  }

  @Test
  void ignoresAlreadyRecordedEvents() throws Exception {
    var events = factory.sampleHour();
    record(events.subList(0, 8));
    record(events);
    assertThat(entries(AuditQueries.all(null, "edge1|edge2"))).hasSize(8);
    assertThat(trail().statusAt(minute(25)).tunnels()).hasSize(1);
  }

  @Test
  void omitsTunnelsToRemovedOrUnknownNodes() throws Exception {
    record(factory.sampleHour());
    record(List.of(factory.reported(1, 7, TunnelStage.ESTABLISHED, 31)));
    assertThat(trail().statusAt(minute(29)).tunnels()).hasSize(1);
    assertThat(trail().statusAt(minute(40)).tunnels()).isEmpty();
  }

  /** Compares the result with {@link MemoryAuditTrail}, which replays the whole history. */
  @Test
  void computesSameStatusForAnyArrivalOrder() throws Exception {
    for (long seed = 1; seed <= 8; seed++) {
      var random = new Random(seed);
      var seedFactory = new AuditEventFactory();
      int offset = (int) seed * 10;
      var events = new ArrayList<AuditEvent>();
      for (int node = 0; node < 3; node++) {
        events.add(seedFactory.declared(offset + node, "n" + offset + "-" + node, "", 0));
      }
      for (int n = 0; n < 60; n++) {
        int one = random.nextInt(3);
        int other = (one + 1 + random.nextInt(2)) % 3;
        var changes = TunnelStage.values();
        var change = changes[random.nextInt(changes.length)];
        // Use whole minutes, so that some events have the same timestamp.
        int minute = 1 + random.nextInt(30);
        events.add(seedFactory.reported(offset + one, offset + other, change, minute));
      }
      var model = new MemoryAuditTrail();
      model.record(events);
      record(events);
      for (int half = 0; half < 64; half++) {
        var time = minute(half / 2.0);
        var expected = model.statusAt(time);
        var actual = trail().statusAt(time);
        assertThat(actual.tunnels())
            .as("seed %d, minute %s", seed, half / 2.0)
            .containsAll(expected.tunnels());
        assertThat(actual.tunnels().stream().filter(each -> belongsToSeed(offset, each)).toList())
            .hasSameSizeAs(expected.tunnels());
      }
    }
  }

  private static boolean belongsToSeed(int offset, FabricStatus.Tunnel tunnel) {
    return tunnel.low().startsWith("n" + offset + "-");
  }

  private List<AuditHistoryEntry> entries(Query query) {
    return trail().history(query) instanceof HistoryResult.Entries(var entries, _)
        ? entries
        : Collections.emptyList();
  }
}
