// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.EntityClient;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * A durable {@link AuditReportSink} that forwards each node's reports to that node's entity, which
 * stores them in the journal.
 *
 * <p>This class does not authenticate reports. The gateway has already verified them with the key
 * in the node's grant. The entity accepts each report sequence number only once, even if the node's
 * key changes.
 */
public record JournalingReportSink(EntityClient entities, InstantSource clock)
    implements AuditReportSink {
  @Override
  public CompletionStage<ReportAck> submit(RecordSubjectId node, ReportMessage.FromNode message) {
    var command =
        switch (message) {
          case ReportMessage.OpenEpoch hello ->
              new NodeCommand.OpenReportEpoch(hello, clock.instant());
          case ReportMessage.Batch batch -> new NodeCommand.AcceptReports(batch, clock.instant());
        };
    return entities
        .send(new CommandEnvelope(node.toString(), command))
        .thenApply(outcome ->
            Objects.requireNonNull(
                outcome.receipt(),
                "internal error: the authority did not acknowledge a node's status report"));
  }
}
