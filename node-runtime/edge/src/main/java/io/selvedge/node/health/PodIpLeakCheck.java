// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.pods.HostLocalIpamLeases;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects leaked pod addresses and counts the others. It warns if a tenth or less is free, and
 * reports a fault if none is.
 */
record PodIpLeakCheck(Path directory, HostLocalIpamLeases leases, NodeStatusRegistry status)
    implements PeriodicHostCheck {

  private static final String FIX = "move pods to other nodes";

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    return List.of(directory.toFile().lastModified(), plan.cni().keySet());
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    var planned = plan.cni().firstEntry();
    if (planned == null) {

      return null;
    }
    var network = planned.getValue().resource();
    var all = leases.collect(network.bridge(), MonotonicClock.nowMillis());
    long used = 0;
    long free = Long.MAX_VALUE;
    for (boolean v6 : List.of(false, true)) {
      var cidrs = network.podCidrs().stream().filter(cidr -> cidr.isV6() == v6).toList();
      long leased = all.stream().filter(lease -> lease.address().isWithin(cidrs)).count();
      long left = Math.max(0, cidrs.stream().mapToLong(PodIpLeakCheck::capacity).sum() - leased);
      if (!cidrs.isEmpty() && left < free) {
        used = leased;
        free = left;
      }
    }
    status.setPodAddresses(used, free);
    if (free == 0) {
      return Problem.error(
          "all %d pod addresses are in use, so no further pod can start".formatted(used), FIX);
    }
    return 9 * free > used
        ? null
        : Problem.warning("only %d of %d pod addresses are free".formatted(free, used + free), FIX);
  }

  /** Returns the number of addresses after the gateway, and before the probe pod if it exists. */
  private static long capacity(Cidr cidr) {
    var probe = cidr.probeAddress();
    return probe == null ? (1L << (cidr.base().bits() - cidr.length())) - 3 : cidr.index(probe) - 2;
  }

  @Override
  public long intervalMillis() {
    return leases.hasOrphans() ? HostLocalIpamLeases.GRACE_MILLIS / 4 : IDLE_INTERVAL_MILLIS;
  }
}
