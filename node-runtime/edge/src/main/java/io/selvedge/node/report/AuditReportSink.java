// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.report.ReportAck;
import io.selvedge.wire.ReportMessage;
import java.util.concurrent.CompletionStage;

/**
 * The destination to which a gateway passes authenticated node reports. Each report number is
 * accepted only once, as defined by {@link io.selvedge.report.ReceivedReportTracker}.
 * Implementations must be thread-safe and must not block.
 */
public interface AuditReportSink {
  /**
   * Submits a message from a node.
   *
   * @return a stage that completes once the state in the receipt is durable; if it fails, the
   *     message may or may not have been stored, and the node will resend it
   */
  CompletionStage<ReportAck> submit(RecordSubjectId node, ReportMessage.FromNode message);
}
