// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.Behavior;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.NetlinkChangeMonitor;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.service.NftServiceTable;
import io.selvedge.driver.pods.HostRunningPodLister;
import io.selvedge.node.core.NodeAgentInputEvent;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.services.LocalPodWatcher;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.HostNetworkSettings;
import java.util.function.Consumer;

/**
 * Creates the services actor with the host's drivers: the nftables service table and the source of
 * the running pods.
 */
final class ServicesWiring {
  private ServicesWiring() {}

  /** Returns the watch of the running pods, which Services and network policies share. */
  static LocalPodWatcher podWatch(NodeSettings settings) {
    var services = settings.services();
    var leases = settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK);
    return new LocalPodWatcher(
        new HostRunningPodLister(
            leases, services.runtimes(), services.kubelets(), services.cniResults()),
        leases);
  }

  static Behavior<ServicesActor.Command> of(
      NodeSettings settings,
      NetlinkChangeMonitor kernel,
      DriverOperationCounter ledger,
      NodeStatusRegistry statusRegistry,
      Consumer<NodeAgentInputEvent> core,
      DnsController dns,
      LocalPodWatcher pods) {
    var serviceSettings = settings.services();
    return ServicesActor.create(
        new ServicesActor.Dependencies(
            serviceSettings.enabled(),
            touched -> {
              var table = new NftServiceTable(CommandRunner.HOST);
              kernel.onTableChange(
                  NftTableName.SERVICES.shortName(),
                  sender -> {
                    if (sender != table.port()) {
                      touched.run();
                    }
                  });
              return table;
            },
            pods,
            ledger,
            statusRegistry,
            core,
            dns::update));
  }
}
