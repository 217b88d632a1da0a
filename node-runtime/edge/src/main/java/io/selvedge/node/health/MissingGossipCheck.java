// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.nft.FirewallDropLog;
import io.selvedge.model.Problem;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.plan.NodeNetworkPlan;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Warns if no gossip arrives through a healthy tunnel, and this host is not the cause. This is no
 * error, because a node works without its peers' agents.
 */
final class MissingGossipCheck implements PeriodicHostCheck {
  /** The longest normal time without gossip. An idle node polls every 20 s. */
  private static final long MAX_GAP_MILLIS = 35_000;

  private final NodeStatusRegistry status;
  private long received = -1;
  private long receivedAt;
  private volatile boolean missing;

  MissingGossipCheck(NodeStatusRegistry status) {
    this.status = status;
  }

  boolean isMissing() {
    return missing;
  }

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    long total = status.replication().gossipStats().received();
    if (total != received
        || status.tunnels().health().values().stream()
            .noneMatch(each -> each.health() == PathHealth.HEALTHY)) {
      received = total;
      receivedAt = MonotonicClock.nowMillis();
    }
    missing = MonotonicClock.nowMillis() - receivedAt >= MAX_GAP_MILLIS;
    return List.of(missing, isExplained());
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) {
    status.gossipRequested().compareAndSet(false, missing);
    return missing && !isExplained()
        ? Problem.warning(
            "this node receives no records although a tunnel is healthy",
            "check that the agent runs on the connector")
        : null;
  }

  private boolean isExplained() {
    return Stream.of(FirewallDropLog.FAULT, HostChecks.ROUTES_FAULT, "records")
        .anyMatch(code -> status.problems().get(code) != null);
  }
}
