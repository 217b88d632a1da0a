// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.node.report.ReportQueue;
import io.selvedge.node.report.ReportingNodes;
import io.selvedge.node.report.ReportingNodes.RunningReporter;
import io.selvedge.node.report.UnreliableNetwork;
import io.selvedge.node.testing.SmallFabric;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the reports of two edges are journaled exactly once and in order. The network loses,
 * duplicates and reorders messages, and the edges, the gateway and the entities restart.
 */
class JournaledReportsTest {
  private static final int REPORTS_PER_ROUND = 60;
  private static final int ROUNDS = 6;
  private static final int EDGES = 2;
  private static final RecordSubjectId PEER = SmallFabric.subject(9);

  private final SmallFabric fabric = new SmallFabric("127.0.88.0/24", EDGES);
  private final ReportingNodes nodes = new ReportingNodes(fabric, new UnreliableNetwork(1));
  private final List<InMemoryFileStorage> disks =
      List.of(new InMemoryFileStorage(), new InMemoryFileStorage(), new InMemoryFileStorage());
  private final RunningReporter[] runningNodes = new RunningReporter[EDGES + 1];
  @TempDir private Path directory;

  @Test
  void journalsEachReportOnceAcrossRestarts() throws Exception {
    try (nodes;
        var entities = new JournaledEntities(JournalSettings.parse("h2", "", directory))) {
      for (int node = 0; node <= EDGES; node++) {
        startNode(node, entities, new ReportQueue(1_000));
      }
      for (int round = 0; round < ROUNDS; round++) {
        var reports = reports(round * REPORTS_PER_ROUND, REPORTS_PER_ROUND);
        for (int edge = 1; edge <= EDGES; edge++) {
          runningNode(edge).report(reports);
        }
        int threshold =
            round * EDGES * REPORTS_PER_ROUND
                + REPORTS_PER_ROUND / 2; // only part of the round has arrived
        nodes.advanceUntil(() -> countGenerated(entities) >= threshold);
        switch (round % 3) {
          case 0 -> entities.restart();
          case 1 -> restartNode(0, entities);
          default -> restartNode(1 + round % EDGES, entities);
        }
      }
      nodes.advanceUntil(() ->
          countGenerated(entities) == EDGES * ROUNDS * REPORTS_PER_ROUND
              && IntStream.rangeClosed(1, EDGES).allMatch(each -> runningNode(each).isEmpty()));
      for (int edge = 1; edge <= EDGES; edge++) {
        check(entities, SmallFabric.subject(edge));
      }
    }
  }

  private static void check(JournaledEntities entities, RecordSubjectId edge) {
    var all = reports(0, ROUNDS * REPORTS_PER_ROUND);
    assertThat(journaled(entities, edge))
        .filteredOn(JournaledReportsTest::isGenerated)
        .containsExactlyElementsOf(all);
    assertThat(journaled(entities, edge))
        .noneMatch(Report.LostReportsPlaceholder.class::isInstance);
    assertThat(entities.tunnels())
        .filteredOn(event -> event.origin().reporter().equals(edge))
        .extracting(event -> ((TunnelEvent.StageChanged) event).cause())
        .containsExactlyElementsOf(
            all.stream()
                .filter(Report.Tunnel.class::isInstance)
                .map(report -> ((Report.Tunnel) report).cause())
                .toList());
  }

  private void startNode(int node, JournaledEntities entities, ReportQueue queue) {
    var sink = node == 0 ? entities.sink() : null;
    runningNodes[node] = nodes.start(node, disks.get(node), fabric.signer(node), sink, queue);
  }

  private void restartNode(int node, JournaledEntities entities) {
    nodes.stop(runningNode(node));
    startNode(node, entities, runningNode(node).queue());
  }

  private RunningReporter runningNode(int node) {
    return Objects.requireNonNull(runningNodes[node]);
  }

  /**
   * Counts the journaled reports that this test generated, ignoring the nodes' own start reports.
   */
  private static long countGenerated(JournaledEntities entities) {
    return IntStream.rangeClosed(1, EDGES)
        .mapToLong(edge ->
            journaled(entities, SmallFabric.subject(edge)).stream()
                .filter(JournaledReportsTest::isGenerated)
                .count())
        .sum();
  }

  private static List<Report> journaled(JournaledEntities entities, RecordSubjectId edge) {
    return entities.journal().stream()
        .filter(each -> each.node().equals(edge))
        .map(each -> ((InMemoryReportSink.Entry) each).timestamped().report())
        .toList();
  }

  private static boolean isGenerated(Report report) {
    return switch (report) {
      case Report.Tunnel _ -> true;
      case Report.Started(_, var cause) -> cause.rule().startsWith("no ");
      default -> false;
    };
  }

  /** Generates numbered reports, alternating between start reports and tunnel reports. */
  private static List<Report> reports(int from, int count) {
    return IntStream.range(from, from + count)
        .<Report>mapToObj(number -> {
          var cause = AuditEventCause.of("no " + number);
          return number % 2 == 0
              ? new Report.Started("", cause)
              : new Report.Tunnel(PEER, TunnelStage.RELAYED, PathKind.RELAY, cause);
        })
        .toList();
  }
}
