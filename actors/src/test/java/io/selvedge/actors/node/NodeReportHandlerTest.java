// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.CheapSigner;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelReportMetadata;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.node.NodeEvent.EpochOpened;
import io.selvedge.actors.node.NodeEvent.Reported;
import io.selvedge.actors.node.NodeEvent.ReportsLost;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.LostReportsPlaceholder;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how a Node entity journals the reports of its node and forwards them to the Tunnel
 * entities.
 */
class NodeReportHandlerTest {
  private static final RecordSubjectId NODE = RecordSubjectId.parse("beijing/uid-1");
  private static final RecordSubjectId PEER = RecordSubjectId.parse("beijing/uid-2");
  private static final Instant AT = Instant.parse("2026-11-22T10:15:30Z");
  private static final Instant RECEIVED = AT.plusSeconds(1);
  private static final Report EMPTY_INVENTORY =
      new Report.PlannedPeerRange(null, new TreeSet<>(), true);
  private static final Report STARTED = new Report.Started("", AuditEventCause.of("a rule"));

  private final NodeEntity entity =
      new NodeEntity(NODE, new CheapSigner(FabricFixture.keys(99, 0).recordKey()));
  private NodeState state = entity.empty();

  @BeforeEach
  void open() {
    decide(new NodeCommand.OpenReportEpoch(new OpenEpoch(7, 0), RECEIVED));
  }

  @Test
  void opensOneEpochPerHello() {
    var hello = new NodeCommand.OpenReportEpoch(new OpenEpoch(7, 0), RECEIVED);
    assertThat(decide(hello).events()).isEmpty();
    assertThat(entity.receipt(state, hello)).isEqualTo(new ReportAck.EpochOpened(1, 0, true));
    submit(1, 1, STARTED);
    var next = new NodeCommand.OpenReportEpoch(new OpenEpoch(8, 1), RECEIVED);
    assertThat(decide(next).events()).containsExactly(new EpochOpened(2, 8, RECEIVED));
    assertThat(entity.receipt(state, next)).isEqualTo(new ReportAck.EpochOpened(2, 1, false));
  }

  @Test
  void ignoresDuplicateBatchAndReturnsSameReceipt() {
    var batch = batch(1, 1, STARTED, tunnel(PEER));
    var command = new NodeCommand.AcceptReports(batch, RECEIVED);
    assertThat(decide(command).events()).hasSize(2);
    var receipt = entity.receipt(state, command);
    assertThat(receipt).isEqualTo(new ReportAck.Journaled(1, 2));
    var again = new NodeCommand.AcceptReports(batch, RECEIVED.plusSeconds(9));
    assertThat(decide(again).events()).isEmpty();
    assertThat(entity.receipt(state, again)).isEqualTo(receipt);
  }

  @Test
  void journalsMissedEventForLostReports() {
    assertThat(submit(5, 5, STARTED))
        .containsExactly(
            new ReportsLost(new ReportId(1, 1), 4, AT, new HybridTimestamp(5, 0), RECEIVED),
            new Reported(new ReportId(1, 5), reported(5, STARTED), RECEIVED));
  }

  @Test
  void advancesReportNumberPastGap() {
    submit(
        1,
        1,
        new LostReportsPlaceholder(
            LostReportsPlaceholder.LossCause.NO_ROOM, 3, HybridTimestamp.ZERO));
    assertThat(submit(1, 4, STARTED)).hasSize(1);
    assertThat(entity.receipt(state, new NodeCommand.AcceptReports(batch(1, 4, STARTED), RECEIVED)))
        .isEqualTo(new ReportAck.Journaled(1, 4));
  }

  /**
   * The node sends 10,000 reports at once while the Tunnel entity does not reply. The reports that
   * are not accepted stay in the node's outbox on disk.
   */
  @Test
  void limitsReportsUnacknowledgedByTunnels() {
    var many = Collections.nCopies(10_000, tunnel(PEER)).toArray(Report[]::new);
    assertThat(submit(1, 1, many)).hasSize(NodeReportHandler.MAX_UNACKED);
    assertThat(submit(1, 1, many)).isEmpty();
    assertThat(entity.outstanding(state))
        .singleElement()
        .satisfies(envelope -> {
          assertThat(envelope.to().id()).isEqualTo("beijing/uid-1|beijing/uid-2");
          assertThat(((TunnelCommand.DeliverReports) envelope.command()).reports())
              .hasSize(NodeReportHandler.MAX_UNACKED);
        });
    decide(new NodeCommand.AckTunnelReports(PEER, new ReportId(1, 100)));
    assertThat(entity.outstanding(state))
        .singleElement()
        .satisfies(envelope ->
            assertThat(((TunnelCommand.DeliverReports) envelope.command()).reports())
                .hasSize(NodeReportHandler.MAX_UNACKED - 100));
    assertThat(submit(1, 1, many)).hasSize(100);
  }

  @Test
  void ignoresDuplicateAcknowledgement() {
    submit(1, 1, tunnel(PEER));
    var sent = new NodeCommand.AckTunnelReports(PEER, new ReportId(1, 1));
    assertThat(decide(sent).events()).hasSize(1);
    assertThat(decide(sent).events()).isEmpty();
    assertThat(entity.outstanding(state)).isEmpty();
  }

  /** A report with an invalid peer is journaled, but must not affect any other entity. */
  @Test
  void doesNotForwardReportWithInvalidPeer() {
    var impossible =
        List.of(
            NODE,
            new RecordSubjectId("beijing", "a|b"),
            new RecordSubjectId("beijing", "a\u0000"),
            new RecordSubjectId("beijing", "x".repeat(300)));
    submit(1, 1, impossible.stream().map(NodeReportHandlerTest::tunnel).toArray(Report[]::new));
    assertThat(state.retained().unacked()).isEmpty();
    assertThat(state.retained().inbox().lastAccepted(1)).isEqualTo(impossible.size());
  }

  @Test
  void removesTunnelMissingFromInventoryInReportOrder() {
    submit(
        1,
        1,
        tunnel(PEER),
        new Report.PlannedPeerRange(PEER, new TreeSet<>(), true),
        EMPTY_INVENTORY,
        EMPTY_INVENTORY,
        tunnel(PEER));

    assertThat(
            ((TunnelCommand.DeliverReports) entity.outstanding(state).getFirst().command())
                .reports())
        .extracting(
            report -> ((TunnelEvent.StageChanged) report).stage() + " " + report.origin().report())
        .containsExactly("REKEYED 1.1", "REMOVED 1.3", "REKEYED 1.5");
  }

  @Test
  void removesTunnelsMissingFromInventoryInBatches() {
    submit(
        1,
        1,
        IntStream.range(0, 100)
            .mapToObj(peer -> tunnel(new RecordSubjectId("beijing", "peer-" + peer)))
            .toArray(Report[]::new));
    assertThat(acknowledgeAll(entity.outstanding(state))).isEqualTo(100);

    var first =
        decide(new NodeCommand.AcceptReports(batch(1, 101, EMPTY_INVENTORY), RECEIVED)).outgoing();

    assertThat(first).hasSize(NodeReportHandler.MAX_CONCURRENT_REMOVALS);
    assertThat(acknowledgeAll(first)).isEqualTo(100);
    assertThat(state.retained().peers()).isEqualTo(ReportedTunnelPeers.NONE);
  }

  @Test
  void forwardsOnlyTheHealthOfTunnels() {
    var down = new HealthChange(HealthChange.Level.DOWN, 3_000, "no reply");
    submit(1, 1, new Report.Health(null, down), new Report.Health(PEER, down));
    var origin =
        new TunnelReportMetadata(NODE, new ReportId(1, 2), AT, new HybridTimestamp(2, 0), RECEIVED);
    assertThat(entity.outstanding(state))
        .extracting(CommandEnvelope::command)
        .containsExactly(
            new TunnelCommand.DeliverReports(
                PEER, List.of(new TunnelEvent.HealthChanged(down, origin))));
    assertThat(acknowledgeAll(entity.outstanding(state))).isEqualTo(1);
    assertThat(entity.outstanding(state)).isEmpty();
  }

  /**
   * Acknowledges the commands as Tunnel entities would, including the commands that the
   * acknowledgements trigger. Returns the total number of commands.
   */
  private int acknowledgeAll(List<CommandEnvelope> sent) {
    int count = sent.size();
    for (var envelope : sent) {
      var command = (TunnelCommand.DeliverReports) envelope.command();
      count +=
          acknowledgeAll(
              decide(
                      new NodeCommand.AckTunnelReports(
                          command.peer(), command.reports().getLast().origin().report()))
                  .outgoing());
    }
    return count;
  }

  private List<NodeEvent> submit(long base, long first, Report... reports) {
    return decide(new NodeCommand.AcceptReports(batch(base, first, reports), RECEIVED)).events();
  }

  private EntityCommandResult<NodeEvent> decide(NodeCommand command) {
    var decision = entity.decide(state, command);
    decision.events().forEach(event -> state = entity.evolve(state, event));
    return decision;
  }

  private static Batch batch(long base, long first, Report... reports) {
    var all = new ArrayList<io.selvedge.model.TimestampedAuditReport>();
    for (int i = 0; i < reports.length; i++) {
      all.add(reported(first + i, reports[i]));
    }
    return new Batch(1, base, first, all);
  }

  private static io.selvedge.model.TimestampedAuditReport reported(long number, Report report) {
    return new io.selvedge.model.TimestampedAuditReport(AT, new HybridTimestamp(number, 0), report);
  }

  private static Report tunnel(RecordSubjectId peer) {
    return new Report.Tunnel(
        peer, TunnelStage.REKEYED, PathKind.DIRECT, AuditEventCause.of("new keys"));
  }
}
