// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Problem;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.NodeNetworkPlan;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that Calico has assigned the node's tunnel address. Selvedge also assigns the address to
 * its own device so that tunnels continue to work, which hides the loss from the health probes.
 */
record CloudCniCheck(CommandRunner host, LongSupplier network) implements PeriodicHostCheck {

  @Override
  public Object inputs(NodeNetworkPlan plan) {
    var gateways = plan.cloud().gateways();
    return gateways.isEmpty() ? gateways : List.of(gateways, network.getAsLong());
  }

  @Override
  public @Nullable Problem run(NodeNetworkPlan plan) throws IOException {
    var own = HostNetworkSettings.OWN_DEVICE_WITH_CALICO;
    for (var address : plan.cloud().gateways()) {
      if (plan.ip().containsKey(new KernelIpResource.Address(address, own).key())
          && host.run("", "ip", "-brief", "address", "show", "up", "to", "" + address)
              .lines()
              .allMatch(line -> line.isBlank() || line.startsWith(own + " "))) {
        return Problem.error(
                "Calico's tunnel address %s is missing, or its device is down".formatted(address),
                "restart calico-node on this node")
            .withDetails("the pods of other cloud nodes are unreachable");
      }
    }
    return null;
  }
}
