// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises and clears the faults for problems that prevent a node from applying its records: no valid
 * plan, overlapping networks, or missing IPv6 support.
 */
public record PlanningFaultReporter(ActiveProblems problems) {
  private static final Logger LOG = LoggerFactory.getLogger(PlanningFaultReporter.class);

  /**
   * Raises a fault if no plan can be computed from the records, or clears the fault if the argument
   * is null. The previous plan stays in effect meanwhile.
   */
  public void checkPlan(@Nullable RuntimeException cause) {
    if (cause == null) {
      problems.clear("plan");
    } else {
      LOG.error(
          "failed to compute a plan (this node's desired network configuration) from"
              + " the current records",
          cause);
      problems.set(
          "plan",
          Problem.error(
                  "cannot compute the network configuration, so the previous one stays in effect")
              .withDetails(cause.toString()));
    }
  }

  /**
   * Raises a fault if the host's own networks overlap the fabric's address ranges, and clears the
   * fault otherwise.
   *
   * @param prefixes maps each overlapping host prefix to the fabric prefix that it overlaps
   */
  public void checkUnderlay(SortedMap<Cidr, Cidr> prefixes) {
    if (prefixes.isEmpty()) {
      problems.clear("underlay");
      return;
    }
    var overlaps =
        TextFormatting.join(
            ", ", prefixes.entrySet(), each -> each.getKey() + " overlaps " + each.getValue());
    problems.set(
        "underlay",
        Problem.error(
                "this host's network conflicts with the fabric: " + overlaps,
                "renumber the host's network")
            .withDetails(
                "in the Service range, a cluster IP hides the machine with the same address",
                "in any other range, the nodes and pods with those addresses are unreachable"));
  }

  /**
   * Raises a fault if the node was granted an IPv6 fabric address but the kernel has no IPv6
   * support, and clears the fault otherwise.
   */
  public void checkAddress(TrustedFabricView view, NodeNetworkPlan plan) {
    var own = view.nodeGrant(plan.self());
    if (own != null
        && view.settings() != null
        && own.fabricAddress().isV6()
        && plan.ownAddress() == null) {
      problems.set(
          "address",
          Problem.error(
              "IPv6 is disabled on this host, but the fabric uses IPv6 node addresses",
              "run 'sysctl -w net.ipv6.conf.all.disable_ipv6=0', and restart the node agent"));
    } else {
      problems.clear("address");
    }
  }
}
