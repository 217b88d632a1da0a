// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.model.IpAddress;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Records which nodes reply to this node's diagnostic queries. For an edge to which an authority
 * node has no tunnel, these replies replace the probes as evidence that the edge is online.
 * Thread-safe.
 */
public final class QueryReplyTracker {
  private record Reply(Instant at, boolean isLatestQuery) {}

  private final Map<IpAddress, Reply> replies = new ConcurrentHashMap<>();

  /** Records the outcome of a query to the node with this fabric address. */
  public void record(IpAddress node, boolean replied, Instant now) {
    if (replied) {
      replies.put(node, new Reply(now, true));
    } else {
      replies.computeIfPresent(node, (_, last) -> new Reply(last.at(), false));
    }
  }

  /**
   * Returns when the node was last known to be online, or null if it has never replied. Queries are
   * rare while nothing changes, so a node is considered online until a query fails.
   */
  public @Nullable Instant lastSeen(IpAddress node, Instant now) {
    var reply = replies.get(node);
    return reply == null ? null : reply.isLatestQuery() ? now : reply.at();
  }
}
