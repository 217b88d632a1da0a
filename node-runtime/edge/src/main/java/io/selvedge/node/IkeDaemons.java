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
 * The IKE daemons of a node. A connector has one, and workers where the Fabric says so. Any other
 * node has two, each with a tunnel device of its own, so that the path to a peer is a route: the
 * relay's, and the direct tunnels'.
 */
record IkeDaemons(
        Charon relay,
        @Nullable Charon direct,
        SequencedMap<IkeWorker, Charon> workers,
        OwnIkeKey key) {
    /**
     * @param healed told why a daemon is replaced, or what was put back; on any thread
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

    /** A new client of the daemon for the tunnels to connectors; each actor has its own. */
    IpsecBackend relayBackend() {
        return workers.isEmpty()
                ? new CharonIpsec(relay, List.of(key))
                : new ConnectorIpsec(relay, workers, key);
    }

    /**
     * @param returned run when one answers again, and may hold nothing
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

    /** Those of the workers that a former process has left. */
    List<String> workerDevices() {
        return workers.values().stream().anyMatch(Charon::isInstalled)
                ? IkeWorker.DEVICES
                : List.of();
    }

    /** Likewise for the tunnels to peers; null on a connector, which has none. */
    @Nullable IpsecBackend directBackend() {
        return direct == null ? null : new CharonIpsec(direct, List.of(key));
    }
}
