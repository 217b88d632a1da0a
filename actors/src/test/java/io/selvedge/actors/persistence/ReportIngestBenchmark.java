// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Measures how many reports per second the Node entities accept from many nodes, with one
 * outstanding batch per node. One run has no tunnel reports. In a second run, half of the reports
 * are tunnel reports, which the Tunnel entities also journal.
 *
 * <p>As a baseline, it measures how many rows of the same size one connection inserts in batches of
 * 400. Runs on H2 and PostgreSQL, with commits that are flushed to disk.
 */
final class ReportIngestBenchmark {
  private static final int NODES = 200;
  private static final int BATCHES = 6;
  private static final int BATCH_SIZE = 50;
  private static final int PEERS = 4;
  private static final int ROW_BYTES = 400;
  private static final int REPORTS = NODES * BATCHES * BATCH_SIZE;

  private ReportIngestBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    DatabaseBenchmarks.measure(ReportIngestBenchmark::measure);
  }

  private static void measure(String database, JournalSettings settings) throws Exception {
    try (var journal = JournalDatabase.open(settings, TestJournals.singleNode("c1"));
        var entities =
            new LocalEntityClient(journal, new EntityFactory("beijing", FabricFixture.signer()))) {
      report(entities, "warm", 2);
      double own =
          DatabaseBenchmarks.perSecond(REPORTS, () -> report(entities, "own", Integer.MAX_VALUE));
      double tunnels = DatabaseBenchmarks.perSecond(REPORTS, () -> report(entities, "tunnels", 2));
      double raw =
          DatabaseBenchmarks.perSecond(
              REPORTS, () -> JournalWriteBenchmark.raw(journal, REPORTS, ROW_BYTES));
      System.out.printf(
          "%s: %.0f reports/s from %d nodes, %.0f when half are tunnel"
              + " reports, %.0f rows/s inserted in batches of %d%n",
          database, own, NODES, tunnels, raw, JournalWriteBenchmark.BATCH_SIZE);
    }
  }

  private static void report(LocalEntityClient entities, String prefix, int tunnelEvery) {
    var done = new ArrayList<CompletableFuture<Void>>();
    for (int n = 0; n < NODES; n++) {
      var node = new RecordSubjectId("beijing", prefix + n);
      var last =
          send(entities, node, new NodeCommand.OpenReportEpoch(new OpenEpoch(1, 0), Instant.now()));
      for (int b = 0; b < BATCHES; b++) {
        var batch = batch(node, 1 + b * BATCH_SIZE, tunnelEvery);
        last =
            last.thenCompose(
                _ -> send(entities, node, new NodeCommand.AcceptReports(batch, Instant.now())));
      }
      done.add(
          last.thenAccept(
                  receipt -> {
                    if (!receipt.equals(new ReportAck.Journaled(1, BATCHES * BATCH_SIZE))) {
                      throw new IllegalStateException(
                          node + " received an unexpected receipt: " + receipt);
                    }
                  })
              .toCompletableFuture());
    }
    CompletableFuture.allOf(done.toArray(CompletableFuture[]::new)).join();
  }

  private static CompletionStage<ReportAck> send(
      LocalEntityClient entities, RecordSubjectId node, NodeCommand command) {
    return entities
        .send(new CommandEnvelope(node.toString(), command))
        .thenApply(outcome -> {
          var receipt = outcome.receipt();
          if (receipt == null) {
            throw new IllegalStateException(node + " received no receipt");
          }
          return receipt;
        });
  }

  private static Batch batch(RecordSubjectId node, long first, int tunnelEvery) {
    var cause =
        AuditEventCause.of("relay at once", List.of("Community beijing/community:line@1.3"));
    var reports = new ArrayList<TimestampedAuditReport>();
    for (int i = 0; i < BATCH_SIZE; i++) {
      var peer = new RecordSubjectId(node.cluster(), node.uid() + "-peer" + i % PEERS);
      reports.add(
          new TimestampedAuditReport(
              Instant.now(),
              new HybridTimestamp(first + i, 0),
              i % tunnelEvery == 1
                  ? new Report.Tunnel(peer, TunnelStage.RELAYED, PathKind.RELAY, cause)
                  : new Report.PlanChanged(3, 1, cause)));
    }
    return new Batch(1, 1, first, reports);
  }
}
