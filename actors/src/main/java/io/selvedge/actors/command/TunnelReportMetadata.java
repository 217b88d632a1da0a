// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import java.time.Instant;

/**
 * The metadata of a tunnel report: the reporting node and the timestamps.
 *
 * @param at the time on the reporting node's clock
 * @param hlc the time on the fabric's hybrid logical clock
 * @param receivedAt the time on the clock of the cloud node that received the report
 */
public record TunnelReportMetadata(
    RecordSubjectId reporter,
    ReportId report,
    Instant at,
    HybridTimestamp hlc,
    Instant receivedAt) {}
