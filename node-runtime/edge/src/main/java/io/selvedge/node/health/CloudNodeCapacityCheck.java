// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Problem;
import io.selvedge.node.status.CloudNodeLoad;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.NodeNetworkPlan;
import org.jspecify.annotations.Nullable;

/** Warns before the fabric outgrows a cloud node, or its Communities outgrow an edge. */
record CloudNodeCapacityCheck(NodeStatusRegistry status) implements PeriodicHostCheck {
  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return true;
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) {
    var capacity = CloudNodeLoad.of(status);
    return capacity == null ? null : capacity.warning();
  }

  @Override
  public long intervalMillis() {
    return 30_000;
  }

  @Override
  public boolean needsConfirmation() {
    return false;
  }
}
