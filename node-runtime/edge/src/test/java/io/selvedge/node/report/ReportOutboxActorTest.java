// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.InMemoryFileStorage;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.node.core.NodeAgentInputEvent.ReportsDelivered;
import io.selvedge.node.report.ReportingNodes.RunningReporter;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.report.ReportOutboxEntry;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests edge nodes that send reports to a connector over a lossy in-memory network. */
@Tag("integration")
class ReportOutboxActorTest {
  private final SmallFabric fabric = new SmallFabric("127.0.87.0/24", 1);
  private final InMemoryReportSink sink = new InMemoryReportSink(10_000);
  private final InMemoryFileStorage disk = new InMemoryFileStorage();
  private final AtomicBoolean partitioned = new AtomicBoolean();
  private final SplittableRandom random = new SplittableRandom(1);
  private final MemoryNetwork network = new MemoryNetwork(_ -> partitioned.get() || shouldDrop());
  private final ReportingNodes nodes = new ReportingNodes(fabric, network);

  @AfterEach
  void shutDown() {
    nodes.close();
  }

  private synchronized boolean shouldDrop() {
    return random.nextInt(5) == 0;
  }

  @Test
  void journalsEachEdgeReportOnce() {
    connector();
    var edge = edge(disk, fabric.signer(1));
    edge.report(decisions(0, 300));
    nodes.advanceUntil(() -> journaledCount() == 300 && edge.isEmpty());
    edge.report(decisions(300, 310));
    nodes.advanceUntil(() -> journaledCount() == 310 && edge.isEmpty());
    assertThat(journaled()).containsSubsequence(decisions(0, 300)).endsWith(decision(309));
    assertThat(edge.statusRegistry().backlogs()).containsOnlyKeys("intake", "answers");
  }

  @Test
  void deliversReportsFromPartitionAfterRestart() throws IOException {
    partitioned.set(true);
    connector();
    var first = edge(disk, fabric.signer(1));
    first.report(decisions(0, 50));
    // The start and the new disk each add one report.
    nodes.advanceUntil(() -> first.depth() == 52);
    nodes.stop(first);
    var second = edge(disk, fabric.signer(1));
    partitioned.set(false);
    nodes.advanceUntil(() -> journaledCount() == 50 && second.isEmpty());
    assertThat(
            journaled().stream().filter(report -> report instanceof Report.LostReportsPlaceholder))
        .isEmpty();
  }

  @Test
  void signalsDroppedReportsOnceAfterDelivery() {
    var queue = new ReportQueue(2);
    queue.offer(decisions(0, 5));
    var edge = nodes.start(1, disk, fabric.signer(1), null, queue);
    nodes.advanceUntil(() -> edge.depth() > 2);
    assertThat(edge.inputs()).isEmpty();

    connector();
    nodes.advanceUntil(() -> edge.inputs().size() >= 1);
    edge.report(decisions(5, 6));
    nodes.advanceUntil(() -> edge.inputs().size() >= 2);

    assertThat(edge.inputs()).startsWith(new ReportsDelivered(false), new ReportsDelivered(true));
  }

  @Test
  void buffersReportsWithoutSendingWhileDiskIsFull() {
    disk.setCapacity(0);
    connector();
    var edge = edge(disk, fabric.signer(1));
    edge.report(decisions(0, 5));
    nodes.advanceUntil(() -> edge.statusRegistry().reports().failure() != null);
    nodes.advanceUntil(() -> edge.depth() >= 5);
    assertThat(journaledCount()).isZero();
    disk.setCapacity(Long.MAX_VALUE);
    nodes.advanceUntil(() -> journaledCount() == 5 && edge.isEmpty());
    assertThat(edge.statusRegistry().reports().failure()).isNull();
  }

  /**
   * Returns invalid outbox file contents, including frames that have a valid checksum but that no
   * outbox would write.
   */
  static Stream<byte[]> garbage() {
    var head = new ReportOutboxEntry.Header(1, 7, new HybridTimestamp(1, 0));
    var report = new TimestampedAuditReport(Instant.EPOCH, new HybridTimestamp(1, 1), decision(1));
    return Stream.of(
        new byte[4_000],
        "what an editor left".getBytes(StandardCharsets.UTF_8),
        framed(body(1, 1, 7)),
        framed(body(1, 1, 7, -1)),
        framed(body(1, -1, Long.MIN_VALUE, Long.MAX_VALUE)),
        framed(body(3, 1, Long.MAX_VALUE)),
        lines(head, new ReportOutboxEntry.ReportLine(1, 900, report)),
        lines(head, new ReportOutboxEntry.Acknowledged(1, 900)),
        lines(head, new ReportOutboxEntry.ReportLine(1, Long.MAX_VALUE, report)));
  }

  @ParameterizedTest
  @MethodSource("garbage")
  void setsAsideCorruptOutboxReportsFaultAndContinues(byte[] content) throws IOException {
    disk.append(OutboxFile.NAME, content);
    connector();
    var edge = edge(disk, fabric.signer(1));
    edge.report(decisions(0, 5));
    nodes.advanceUntil(() -> journaledCount() == 5 && edge.isEmpty());
    assertThat(disk.read(OutboxFile.BACKUP_NAME))
        .as("the corrupt file is preserved unchanged")
        .isEqualTo(content);
    nodes.advanceUntil(() ->
        journaled().stream()
            .anyMatch(report ->
                report instanceof Report.Fault(var part, var resolved, _)
                    && part.equals("outbox")
                    && !resolved));
    assertThat(journaled())
        .filteredOn(Report.LostReportsPlaceholder.class::isInstance)
        .as("gaps only indicate that a report may be missing")
        .allMatch(gap -> gap.numbers() == 1);
  }

  private static byte[] lines(ReportOutboxEntry... lines) {
    var bytes = new ByteArrayOutputStream();
    for (var line : lines) {
      bytes.writeBytes(ReportOutboxEntryCodec.encode(bytes.size(), line));
    }
    return bytes.toByteArray();
  }

  private static byte[] framed(byte[] body) {
    return ReportOutboxEntryCodec.encode(0, body);
  }

  private static byte[] body(int kind, long... numbers) {
    var body = ByteBuffer.allocate(1 + Long.BYTES * numbers.length + Integer.BYTES);
    body.put((byte) kind);
    for (long number : numbers) {
      body.putLong(number);
    }
    return body.array();
  }

  @Test
  void rejectsReportsSignedWithWrongKey() {
    connector();
    var forger = edge(disk, new SmallFabric("127.0.87.0/24", 1).signer(1));
    forger.report(decisions(0, 5));
    nodes.advanceUntil(() -> forger.depth() > 5);
    nodes.stop(forger);
    var honest = edge(new InMemoryFileStorage(), fabric.signer(1));
    honest.report(decisions(10, 11));
    nodes.advanceUntil(() -> honest.isEmpty());
    assertThat(journaled()).contains(decision(10)).doesNotContain(decision(0));
  }

  @Test
  void ignoresWelcomeNotSignedByConnector() throws IOException {
    var edge = edge(disk, fabric.signer(1));
    edge.report(decisions(0, 5));
    var received = new AtomicBoolean();
    try (var impostor = network.open(fabric.address(0), (_, _) -> received.set(true))) {
      nodes.advanceUntil(received::get);
      var key = fabric.signer(1).key();
      var welcome = new ReportMessage.EpochOpened(key, 1_000, 9, 0, false, HybridTimestamp.ZERO);
      var body = ReportMessageCodec.encode(welcome);
      var forged = SignedEnvelope.sign(fabric.signer(1), body);
      for (int i = 0; i < 20; i++) {
        impostor.send(fabric.address(1), forged);
      }
    }
    connector();
    nodes.advanceUntil(() -> journaledCount() == 5 && edge.isEmpty());
    var status = edge.statusRegistry().reports().outbox();
    assertThat(status == null ? 0 : status.epoch()).isEqualTo(1);
  }

  @Test
  void connectorReportsToItself() {
    var connector = connector();
    connector.report(decisions(0, 20));
    nodes.advanceUntil(() -> journaledCount() == 20 && connector.isEmpty());
  }

  private RunningReporter connector() {
    return nodes.start(0, new InMemoryFileStorage(), fabric.signer(0), sink);
  }

  private RunningReporter edge(InMemoryFileStorage edgesDisk, RecordSigner signer) {
    return nodes.start(1, edgesDisk, signer, null);
  }

  /** Returns how many of the reports that the test created have been journaled. */
  private long journaledCount() {
    Predicate<Report> isTestReport =
        report -> report instanceof Report.Started(_, var why) && why.rule().startsWith("no ");
    return journaled().stream().filter(isTestReport).count();
  }

  private List<Report> journaled() {
    return sink.journal().stream()
        .map(each -> ((InMemoryReportSink.Entry) each).timestamped().report())
        .toList();
  }

  private static List<Report> decisions(int from, int to) {
    return IntStream.range(from, to).mapToObj(ReportOutboxActorTest::decision).toList();
  }

  private static Report decision(int number) {
    return new Report.Started("", AuditEventCause.of("no " + number));
  }
}
