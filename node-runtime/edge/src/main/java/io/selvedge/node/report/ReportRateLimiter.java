// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Instant;

/**
 * Rate-limits the report bytes that each node may send. A node stores the excess on its own disk
 * and sends it later.
 *
 * <p>Edge nodes get a lower limit, because there are many of them and each message causes a journal
 * commit. Other nodes get a higher limit, because a connector reports on the tunnels of all its
 * edge nodes. Not thread-safe.
 */
final class ReportRateLimiter {
  private final KeyedLimiter<RecordSubjectId> edgeLimiter =
      new KeyedLimiter<>(FloodLimits.EDGE_REPORT_BYTES);
  private final KeyedLimiter<RecordSubjectId> cloudLimiter =
      new KeyedLimiter<>(FloodLimits.CLOUD_REPORT_BYTES);

  /**
   * Returns whether a node may send the given number of bytes now, and charges them to the node if
   * so.
   */
  boolean take(TrustedFabricView view, RecordSubjectId from, int bytes, Instant now) {
    var grant = view.nodeGrant(from);
    var rates = grant == null || grant.isEdge() ? edgeLimiter : cloudLimiter;
    return rates.tryTake(from, GossipDatagram.cost(bytes), now);
  }
}
