// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Problem;
import io.selvedge.node.status.Capacity;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.plan.Plan;
import org.jspecify.annotations.Nullable;

/** Warns before the fabric outgrows a connector or another cloud node. */
record CapacityCheck(StatusRegistry status) implements HostCheck {
  @Override
  public Object inputs(Plan plan) {
    return true;
  }

  @Override
  public @Nullable Problem run(Plan plan) {
    var capacity = Capacity.of(status);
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
