// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.ip.ConntrackUsage;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Problem;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports a full conntrack table, and tunes the table where Selvedge replaces kube-proxy. */
final class ConntrackCheck implements PeriodicHostCheck {
  private final FailureReporter failure =
      new FailureReporter("conntrack-settings", "make /proc/sys/net writable for the node agent");

  private final boolean proxiesServices;
  private final Supplier<@Nullable ConntrackUsage> usage;
  private volatile boolean reported;

  ConntrackCheck(boolean proxiesServices, Supplier<@Nullable ConntrackUsage> usage) {
    this.usage = usage;
    this.proxiesServices = proxiesServices;
  }

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return List.of(plan.cni().isEmpty(), isFull(usage.get()));
  }

  /** A reported table must become emptier than the threshold, so that the fault does not flap. */
  private boolean isFull(@Nullable ConntrackUsage table) {
    return table != null && table.exceeds(reported ? 80 : 90);
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) {
    try {
      if (proxiesServices && !plan.cni().isEmpty()) {
        ConntrackUsage.tune();
        failure.clear();
      }
    } catch (IOException failed) {
      failure.persists("failed to tune connection tracking", failed);
    }
    var table = usage.get();
    reported = isFull(table);
    return table == null || !reported
        ? null
        : Problem.error(
                "the conntrack table is %s (limit %d), so new connections %s dropped"
                    .formatted(
                        table.exceeds(99) ? "full" : "nearly full",
                        table.limit(),
                        table.exceeds(99) ? "are" : "may be"),
                "run: sysctl -w net.netfilter.nf_conntrack_max=" + 2L * table.limit())
            .withDetails("'conntrack -L' shows the sources of the connections");
  }

  @Override
  public boolean needsConfirmation() {
    return false;
  }
}
