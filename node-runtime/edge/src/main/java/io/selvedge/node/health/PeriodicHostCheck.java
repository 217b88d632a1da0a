// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.model.Problem;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A check of this host that the tunnel probes do not cover. {@link HostCheckRunner} runs it when
 * its inputs change and at a fixed interval. Runs of one check never overlap.
 */
interface PeriodicHostCheck {

  /**
   * The default interval between runs, which only covers changes that the kernel does not report.
   */
  long IDLE_INTERVAL_MILLIS = 300_000;

  /**
   * Returns a value that changes whenever the result may have changed. It is called every second,
   * possibly during a run, so it must be cheap.
   */
  Object inputs(NodeNetworkPlan plan);

  /** Returns the fault or warning, or null if there is none. May block for several seconds. */
  @Nullable Problem run(NodeNetworkPlan plan) throws IOException;

  /** Returns the maximum time between two runs, in milliseconds. */
  default long intervalMillis() {
    return IDLE_INTERVAL_MILLIS;
  }

  /**
   * Returns whether a fault is raised only if a second run finds a fault too. A single run may
   * observe a change in progress, such as a firewall reload.
   */
  default boolean needsConfirmation() {
    return true;
  }
}
