// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.report.ReceivedReportTracker;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** The immutable state of a Node entity. Class and field names are stored in snapshots. */
public sealed interface NodeState {
  RetainedData retained();

  /**
   * Returns a copy of this state in which the node's published records, allocation and report
   * tracking are replaced by the given data.
   */
  NodeState with(RetainedData retained);

  /**
   * The state of a node that has never been declared, although it may have sent reports or records
   * of it may have been recovered.
   */
  record Unknown(RetainedData retained) implements NodeState {
    @Override
    public NodeState with(RetainedData next) {
      return new Unknown(next);
    }
  }

  /** The state of a node that is currently declared. */
  record Active(IntentVersion intentVersion, NodeSpec spec, RetainedData retained)
      implements NodeState {
    @Override
    public NodeState with(RetainedData next) {
      return new Active(intentVersion, spec, next);
    }
  }

  /** The state of a node that has been removed from the fabric. */
  record Removed(IntentVersion intentVersion, RetainedData retained) implements NodeState {
    @Override
    public NodeState with(RetainedData next) {
      return new Removed(intentVersion, next);
    }
  }

  /**
   * The data that a Node entity retains whether or not the node is declared: its published records,
   * its allocation and its report tracking.
   *
   * @param claim the last request for addresses and keys that the Fabric entity granted
   * @param refused the last such request that the Fabric entity rejected; cleared when a request is
   *     granted
   * @param inbox the position up to which the node's reports have been accepted
   * @param unacked the tunnel reports that their Tunnel entities have not acknowledged yet
   */
  record RetainedData(
      PublishedRecordVersions published,
      @Nullable NodeAllocationRequest claim,
      @Nullable NodeAddressAllocation allocation,
      @Nullable NodeAllocationRequest refused,
      ReceivedReportTracker inbox,
      PSortedMap<ReportId, NodeEvent.Reported> unacked,
      ReportedTunnelPeers peers) {
    static final RetainedData NONE =
        new RetainedData(
            PublishedRecordVersions.EMPTY,
            null,
            null,
            null,
            ReceivedReportTracker.EMPTY,
            TreePMap.empty(),
            ReportedTunnelPeers.NONE);

    RetainedData with(PublishedRecordVersions next) {
      return new RetainedData(next, claim, allocation, refused, inbox, unacked, peers);
    }

    RetainedData granted(NodeAllocationRequest answered, NodeAddressAllocation given) {
      return new RetainedData(published, answered, given, null, inbox, unacked, peers);
    }

    /**
     * Returns a copy for a node that has been removed. The node's requests for addresses and keys
     * are cleared, but the addresses that were allocated to it are retained.
     */
    RetainedData afterRemoval() {
      return new RetainedData(published, null, allocation, null, inbox, unacked, peers);
    }

    RetainedData refused(NodeAllocationRequest answered) {
      return new RetainedData(published, claim, allocation, answered, inbox, unacked, peers);
    }

    RetainedData with(
        ReceivedReportTracker taken, PSortedMap<ReportId, NodeEvent.Reported> waiting) {
      return new RetainedData(published, claim, allocation, refused, taken, waiting, peers);
    }

    RetainedData with(ReportedTunnelPeers next) {
      return new RetainedData(published, claim, allocation, refused, inbox, unacked, next);
    }
  }
}
