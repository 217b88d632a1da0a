// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.replication.record.SignedRecord;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** A journaled event of a Node entity. Class and field names are stored in the journal. */
public sealed interface NodeEvent {
  /** The node was declared, or its desired state changed. */
  record Declared(IntentVersion intentVersion, NodeSpec spec) implements NodeEvent {}

  /**
   * The node was removed from the fabric.
   *
   * @param reason the reason for the removal, or null if it is unknown
   */
  record Removed(IntentVersion intentVersion, @Nullable RemovalReason reason)
      implements NodeEvent {}

  /** The Fabric entity granted the node's request for addresses and keys. */
  record Granted(NodeAllocationRequest claim, NodeAddressAllocation allocation)
      implements NodeEvent {}

  /** The Fabric entity rejected the node's request for addresses and keys. */
  record Refused(NodeAllocationRequest claim, String problem) implements NodeEvent {}

  /** A record that was missing from a restored journal was recovered from the fabric. */
  record Recovered(SignedRecord record) implements NodeEvent {}

  /** The Node entity signed and published a record. */
  record Published(SignedRecord record) implements NodeEvent {}

  /**
   * The node started a new numbering sequence (epoch) for its reports, starting at 1. Reports from
   * earlier sequences are no longer accepted.
   */
  record EpochOpened(long epoch, long nonce, Instant receivedAt) implements NodeEvent {}

  /**
   * A range of the node's reports is permanently lost: a restored journal does not contain them,
   * and the node no longer has them.
   *
   * @param first the first lost report; the range ends with the number {@code last}
   * @param at the time of the first report after the gap, on the node's clock
   * @param hlc the time of the first report after the gap, on the fabric's hybrid logical clock
   */
  record ReportsLost(ReportId first, long last, Instant at, HybridTimestamp hlc, Instant receivedAt)
      implements NodeEvent {}

  /** The authority received a new report from the node. */
  record Reported(ReportId id, TimestampedAuditReport timestamped, Instant receivedAt)
      implements NodeEvent {}

  /**
   * The Tunnel entity for a peer acknowledged that it has journaled this node's reports up to the
   * given report.
   */
  record TunnelReportsAcked(RecordSubjectId peer, ReportId upTo) implements NodeEvent {}
}
