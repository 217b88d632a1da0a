// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.ReportMessage.Batch;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.time.Instant;
import java.util.List;

/** A command for the Node entity, which manages one node's grant and journals its reports. */
public sealed interface NodeCommand extends EntityCommand {
  @Override
  default EntityKind kind() {
    return EntityKind.NODE;
  }

  /** Sets the desired state of the node. */
  record SetDesiredState(IntentVersion intentVersion, NodeSpec spec) implements NodeCommand {}

  /** Removes the node from the fabric. */
  record Remove(IntentVersion intentVersion, RemovalReason reason) implements NodeCommand {}

  /**
   * The Fabric entity's acceptance of a node's request for addresses and keys, with the allocated
   * addresses.
   */
  record ConfirmAllocation(NodeAllocationRequest claim, NodeAddressAllocation allocation)
      implements NodeCommand {}

  /**
   * The Fabric entity's rejection of a node's request for addresses and keys. The node's previous
   * allocation remains valid.
   */
  record RejectAllocation(NodeAllocationRequest claim, Problem problem) implements NodeCommand {}

  /**
   * Delivers records that the Node entity published earlier and that nodes still store, so that the
   * entity can recover any that its journal has lost.
   */
  record RecoverLostRecords(List<SignedRecord> records) implements NodeCommand {
    public RecoverLostRecords {
      records = List.copyOf(records);
    }
  }

  /**
   * A node's request to start a new numbering sequence (epoch) for the reports that it sends to the
   * authority.
   */
  record OpenReportEpoch(OpenEpoch hello, Instant receivedAt) implements NodeCommand {}

  /** Delivers a batch of a node's reports. Batches may arrive out of order and more than once. */
  record AcceptReports(Batch batch, Instant receivedAt) implements NodeCommand {}

  /**
   * Acknowledges that the Tunnel entity for a peer has journaled this node's reports up to the
   * given report.
   */
  record AckTunnelReports(RecordSubjectId peer, ReportId upTo) implements NodeCommand {}
}
