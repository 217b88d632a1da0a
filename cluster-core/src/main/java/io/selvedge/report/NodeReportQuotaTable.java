// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static io.selvedge.ratelimit.FloodLimits.MAX_SENDERS;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.wire.ReportMessage.FromNode;

/**
 * Stores the {@link NodeReportQuota} that a report gateway enforces for each node. Not thread-safe.
 */
public final class NodeReportQuotaTable {
  /**
   * The extra reports that a connector or cloud node may send per node in the fabric. A connector
   * reports each tunnel several times while it starts.
   */
  static final int RESERVE_PER_NODE = 8;

  private final BoundedCache<RecordSubjectId, NodeReportQuota> nodeQuotas =
      new BoundedCache<>(MAX_SENDERS);
  private final BoundedCache<RecordSubjectId, NodeReportQuota> cloudNodeQuotas =
      new BoundedCache<>(MAX_SENDERS);

  /**
   * The token buckets for the journal quotas of cloud nodes. A cloud node reports on thousands of
   * tunnels, so its bucket has a reserve that grows with the size of the fabric. It also gains
   * tokens whenever other nodes report.
   */
  private final KeyedLimiter<RecordSubjectId> cloudNodeLimiter =
      new KeyedLimiter<>(FloodLimits.JOURNAL_RECEIVE);

  /** Returns the quota of an edge or a cloud agent. */
  public NodeReportQuota of(RecordSubjectId node) {
    return nodeQuotas.get(node, _ -> NodeReportQuota.forGateway(this::journaled));
  }

  /** Returns the quota of a connector or cloud node in a fabric with the given number of nodes. */
  public NodeReportQuota ofCloudNode(RecordSubjectId node, int nodes) {
    var allowance = cloudNodeLimiter.bucket(node).withReserve((long) RESERVE_PER_NODE * nodes);
    return cloudNodeQuotas.get(node, _ -> new NodeReportQuota(allowance, _ -> {}));
  }

  /**
   * Credits the cost of a journaled message to the quotas of all connectors and cloud nodes. An
   * event that an edge or the gateway reports for one end of a tunnel may also have to be reported
   * by the node at the other end.
   */
  public void journaled(FromNode message) {
    cloudNodeLimiter.creditAll(NodeReportQuota.cost(message));
  }
}
