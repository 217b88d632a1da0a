// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.Behavior;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.driver.nft.service.NftServiceTable;
import io.selvedge.driver.pods.HostPodSource;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.DriverOperationCounter;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.plan.HostNetworkSettings;
import java.util.List;
import java.util.function.Consumer;

/**
 * Creates the services actor with the host's drivers: the nftables service table and the source of
 * the running pods.
 */
final class ServicesWiring {
    private ServicesWiring() {}

    static Behavior<ServicesActor.Command> of(
            NodeSettings settings,
            KernelMonitor kernel,
            DriverOperationCounter ledger,
            StatusRegistry statusRegistry,
            Consumer<NodeInput> core,
            DnsController dns) {
        var serviceSettings = settings.services();
        var leases = settings.cniIpamDir().resolve(HostNetworkSettings.NETWORK);
        return ServicesActor.create(
                new ServicesActor.Dependencies(
                        serviceSettings.enabled(),
                        touched -> {
                            var table =
                                    new NftServiceTable(
                                            new CommandRunner(List.of()), settings.dataDir());
                            kernel.onTableChange(
                                    NftServiceTable.NAME,
                                    sender -> {
                                        if (sender != table.port()) {
                                            touched.run();
                                        }
                                    });
                            return table;
                        },
                        new HostPodSource(
                                leases,
                                serviceSettings.runtimes(),
                                serviceSettings.kubelets(),
                                serviceSettings.cniResults()),
                        leases,
                        ledger,
                        statusRegistry,
                        core,
                        dns::update));
    }
}
