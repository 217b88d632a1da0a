// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import io.selvedge.driver.IpsecBackend;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.driver.ipsec.Charon;
import io.selvedge.driver.ipsec.CharonIpsec;
import io.selvedge.driver.ipsec.CharonSettings;
import io.selvedge.driver.ipsec.ConnectorIpsec;
import io.selvedge.driver.ipsec.Esp;
import io.selvedge.driver.ipsec.OwnIkeKey;
import io.selvedge.driver.ipsec.WorkerClient;
import io.selvedge.node.reconcile.ReconcileStage;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.plan.IkeWorker;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The IKE daemons of a node.
 * <p>A connector has a main daemon, plus worker daemons if the Fabric configures them. Every other node has two daemons: one for the tunnels to connectors (the relay) and one for direct tunnels. Each of the two has its own tunnel interface, so the path to a peer is selected by a route.
 */
record IkeDaemons(
        Charon relay,
        @Nullable Charon direct,
        SequencedMap<IkeWorker, Charon> workers,
        OwnIkeKey key) {
    /**
     * Creates the daemons that the node's role requires.
     * @param healed receives the reason whenever a daemon is replaced or its state is repaired; may be called on any thread
     */
    static IkeDaemons of(NodeSettings settings, Identity identity, Consumer<String> healed)
            throws IOException {
        var esp = Esp.named(settings.backend());
        var key = OwnIkeKey.read(identity.ikeKeyFile(), identity.grant().ikeKey());
        if (identity.grant().isConnector()) {
            var main =
                    new Charon(
                            CharonSettings.connector(settings.dataDir(), settings.charon()),
                            esp,
                            null,
                            healed);
            var workers = new LinkedHashMap<IkeWorker, Charon>();
            var last = main;
            var alike = (esp == Esp.AUTO && main.esp() == Esp.USERSPACE) ? Esp.USERSPACE : esp;
            for (var worker : IkeWorker.ALL) {
                last =
                        new Charon(
                                CharonSettings.worker(
                                        settings.dataDir(), settings.charon(), worker),
                                alike,
                                last,
                                healed);
                workers.put(worker, last);
            }
            return new IkeDaemons(main, null, workers, key);
        }
        var first = CharonSettings.relay(settings.dataDir(), settings.charon());
        var relay = new Charon(first, esp, null, healed);
        var direct = CharonSettings.direct(settings.dataDir(), settings.charon());
        return new IkeDaemons(
                relay, new Charon(direct, esp, relay, healed), new LinkedHashMap<>(), key);
    }

    void watch(KernelMonitor kernel) {
        var all = new ArrayList<>(direct == null ? workers.values() : List.of(direct));
        all.add(relay);
        for (var daemon : all) {
            kernel.onLoss(daemon.routing().table(), daemon.routing()::doubt);
        }
    }

    /**
     * Returns a new client for the daemon that handles the tunnels between nodes and connectors. Each actor needs its own client.
     */
    IpsecBackend relayBackend() {
        return workers.isEmpty()
                ? new CharonIpsec(relay, List.of(key))
                : new ConnectorIpsec(relay, workers, key);
    }

    /**
     * Returns one reconcile stage per worker daemon.
     * @param returned called when a worker responds again, in which case it may have lost its configuration
     */
    List<ReconcileStage<IpsecResource>> workerParts(Runnable returned) {
        return workers.entrySet().stream()
                .map(each ->
                        ReconcileStage.opening(
                                "ipsec-worker-" + each.getKey().number(),
                                new WorkerClient(
                                        each.getValue(),
                                        workers.lastEntry().getValue(),
                                        key,
                                        opened -> opened.onReturn(returned)),
                                each.getKey()::share))
                .toList();
    }

    /**
     * Returns the workers' tunnel interfaces if a previous agent process installed any worker, and an empty list otherwise.
     */
    List<String> workerDevices() {
        return workers.values().stream().anyMatch(Charon::isInstalled)
                ? IkeWorker.DEVICES
                : List.of();
    }

    /**
     * Returns a new client for the daemon that handles direct tunnels to peers. Returns null on a connector, which has no such daemon.
     */
    @Nullable IpsecBackend directBackend() {
        return direct == null ? null : new CharonIpsec(direct, List.of(key));
    }
}
