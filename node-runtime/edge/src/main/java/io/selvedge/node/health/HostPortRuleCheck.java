// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.hostport.HostPortRestorer;
import io.selvedge.model.Problem;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Restores the rules of hostPorts after firewall changes, and reports the pods for which it fails.
 */
record HostPortRuleCheck(HostPortRestorer restorer, LongSupplier firewall, ActiveProblems problems)
    implements PeriodicHostCheck {

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return List.of(firewall.getAsLong(), plan.cni().keySet());
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    problems.set("host-port-programs", plan.cni().isEmpty() ? null : restorer.missingPrograms());
    return plan.cni().isEmpty() ? null : restorer.restore();
  }
}
