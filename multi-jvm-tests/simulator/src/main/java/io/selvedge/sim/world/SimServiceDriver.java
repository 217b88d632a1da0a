// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.services.ServiceController;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.plan.service.FlapDamping;
import io.selvedge.plan.service.ServiceFacts;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production service controller on a simulated node and probes the node's peers, in place of the service and health actors.
 */
final class SimServiceDriver {
    private static final long PROBE_MILLIS = 1_000;

    private final SimNode node;
    private final Consumer<NodeInput> core;
    private final OperationLedger ledger = new OperationLedger();
    private final ServiceController keeper;
    private final HealthProbeHistory proofs = new HealthProbeHistory();
    private Map<Subject, FlapDamping.Probed> probed = Map.of();
    private NodeEffect.@Nullable KeepServices told;
    private @Nullable ServiceFacts facts;
    private long looks;

    SimServiceDriver(SimNode node, Consumer<NodeInput> core) {
        this.node = node;
        this.core = core;
        this.keeper =
                new ServiceController(
                        new ServiceController.Parts(
                                true,
                                node.machine().services(),
                                ledger,
                                new StatusRegistry(),
                                core,
                                now -> facts = now,
                                node.clock(),
                                node.clock()::steadyMillis));
    }

    long operations() {
        return ledger.entries().values().stream().mapToLong(OperationLedger.Entry::count).sum();
    }

    /**
     * Passes a service update to the controller. Nothing runs until the first service exists, so that scenarios without services stay fast.
     */
    void keep(NodeEffect.KeepServices news) {
        if (told == null && news.services().isEmpty()) {
            return;
        }
        if (told == null) {
            node.later(0, this::probe);
            node.podsChanged();
        }
        told = news;
        keeper.keep(news);
        lookAfter(1);
    }

    void podsChanged() {
        if (told != null) {
            keeper.run(node.world().workloads().of(node.number()));
            lookAfter(1);
        }
    }

    private void lookAfter(long millis) {
        long mine = ++looks;
        node.later(
                millis,
                () -> {
                    if (mine == looks) {
                        node.fuse().step();
                        lookAfter(keeper.look());
                        node.world().witness().served(node, Objects.requireNonNull(told));
                        node.world()
                                .witness()
                                .named(
                                        node,
                                        Objects.requireNonNull(told),
                                        Objects.requireNonNull(facts));
                    }
                });
    }

    private void probe() {
        node.later(PROBE_MILLIS, this::probe);
        var plan = Objects.requireNonNull(told).plan();
        var own = plan.ownAddress();
        long now = node.clock().steadyMillis();
        var peers = new HashMap<Subject, FlapDamping.Probed>();
        for (var peer : plan.peers().values()) {
            if (own != null
                    && node.world().packets().answers(node.number(), own, peer.address(), false)) {
                proofs.answered(peer.address(), now);
            } else {
                proofs.missed(peer.address(), now);
            }
            peers.put(
                    peer.peer(),
                    new FlapDamping.Probed(proofs.of(peer.address(), now).health(), 0));
        }
        if (!peers.equals(probed)) {
            probed = peers;
            core.accept(new NodeInput.Probed(peers));
        }
    }
}
