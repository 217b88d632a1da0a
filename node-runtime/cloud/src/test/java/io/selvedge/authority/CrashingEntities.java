// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.InMemoryAuthority;
import io.selvedge.actors.authority.InMemoryAuthority.Faults;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.command.TunnelId;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.node.NodeState;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.node.report.InspectableReportSink;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A report sink backed by in-memory entities that may crash after any event, and that randomly lose
 * and duplicate their messages to each other.
 */
final class CrashingEntities implements InspectableReportSink, AuditReportSink {
  private static final RecordSigner SIGNER = signer(RecordKeyPair.generate(new SecureRandom()));
  private static final Faults FAULTS = new Faults(0.1, 0.1, 0.1);

  private final InMemoryAuthority authority;

  CrashingEntities(long seed) {
    authority = new InMemoryAuthority("beijing", SIGNER, new SplittableRandom(seed));
    authority.injectFaults(FAULTS);
  }

  private static RecordSigner signer(RecordKeyPair keys) {
    return new RecordSigner(keys.privateKey(), keys.recordKey());
  }

  @Override
  public AuditReportSink sink() {
    return this;
  }

  @Override
  public CompletionStage<ReportAck> submit(RecordSubjectId node, ReportMessage.FromNode message) {
    var command =
        switch (message) {
          case ReportMessage.OpenEpoch hello ->
              new NodeCommand.OpenReportEpoch(hello, Instant.EPOCH);
          case ReportMessage.Batch batch -> new NodeCommand.AcceptReports(batch, Instant.EPOCH);
        };
    var envelope = new CommandEnvelope(node.toString(), command);
    authority.send(envelope);
    authority.settle();
    var entity = new NodeEntity(node, SIGNER);
    var state = (NodeState) authority.state(envelope.to());
    return entity.decide(state, command).events().isEmpty()
        ? CompletableFuture.completedFuture(entity.receipt(state, command))
        : CompletableFuture.failedFuture(
            new IllegalStateException("the entity crashed before it persisted the report"));
  }

  @Override
  public List<InMemoryReportSink.JournalEntry> journal() {
    var journal = new ArrayList<InMemoryReportSink.JournalEntry>();
    for (var each : authority.history()) {
      if (each.event() instanceof NodeEvent event) {
        JournaledReports.of(RecordSubjectId.parse(each.entity().id()), event)
            .ifPresent(journal::add);
      }
    }
    return journal;
  }

  /**
   * Asserts that the Tunnel entity has journaled all of the node's reports about the tunnel, in
   * order.
   */
  void checkTunnel(RecordSubjectId node, RecordSubjectId peer) {
    authority.injectFaults(Faults.NONE);
    authority.settle();
    var journals = authority.journals();
    var reportIds =
        journals.getOrDefault(new EntityId(EntityKind.NODE, node.toString()), List.of()).stream()
            .filter(event ->
                event instanceof NodeEvent.Reported reported
                    && reported.timestamped().report() instanceof Report.Tunnel)
            .map(event -> ((NodeEvent.Reported) event).id())
            .toList();
    var tunnel = new EntityId(EntityKind.TUNNEL, TunnelId.of(node, peer).toString());
    assertThat(journals.getOrDefault(tunnel, List.of()))
        .extracting(event -> ((TunnelEvent) event).origin().report())
        .containsExactlyElementsOf(reportIds);
  }
}
