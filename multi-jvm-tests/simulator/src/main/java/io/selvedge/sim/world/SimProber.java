// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.FpingProber;
import io.selvedge.node.paths.ProbeRate;
import io.selvedge.node.paths.Prober;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Simulates ICMP probing by tracing echo packets through the simulated network, where each probe can be lost. It uses the same probe intervals as the real prober.
 */
final class SimProber implements Prober {
    /**
     * The interval between probes of a healthy path. The next constant is the interval for comparing several connectors.
     */
    static final long PATH_MILLIS = 2_000;

    static final long CONNECTOR_MILLIS = 400;

    private static final long TIMEOUT_MILLIS = 500;

    private final long calmMillis;

    private final SimNode node;
    private final IpAddress source;
    private final boolean direct;
    private final FpingProber.Listener listener;
    private final ProbeRate alertness;
    private final Runnable onAlert = this::begin;
    private final Set<IpAddress> answering = new HashSet<>();
    private SortedSet<IpAddress> watched = new TreeSet<>();
    private SortedSet<IpAddress> asked = new TreeSet<>();
    private int round;

    SimProber(
            SimNode node,
            IpAddress source,
            boolean direct,
            FpingProber.Listener listener,
            ProbeRate alertness,
            long calmMillis) {
        this.calmMillis = calmMillis;
        this.node = node;
        this.source = source;
        this.direct = direct;
        this.listener = listener;
        this.alertness = alertness;
        alertness.onAlert(onAlert);
    }

    @Override
    public void watch(SortedSet<IpAddress> addresses, SortedSet<IpAddress> calmly) {
        if (addresses.equals(watched) && calmly.equals(asked)) {
            return;
        }
        boolean news = !watched.containsAll(addresses) || !asked.containsAll(calmly);
        watched = new TreeSet<>(addresses);
        asked = new TreeSet<>(calmly);
        if (news) {
            alertness.raise();
        }
        begin();
    }

    @Override
    public void doubt(SortedSet<IpAddress> addresses) {
        alertness.raise();
    }

    private void begin() {
        int mine = ++round;
        node.later(0, () -> probe(mine));
    }

    private void probe(int mine) {
        boolean alert = alertness.isAlert();
        var now = alert ? watched : asked;
        if (mine != round || now.isEmpty()) {
            return;
        }
        node.later(alert ? alertness.periodMillis() : calmMillis, () -> probe(mine));
        var world = node.world();
        double arrives = Math.pow(1 - world.loss(), 2);
        for (var address : now) {
            boolean survives = arrives == 1 || node.random().nextDouble() < arrives;
            if (world.packets().probe(node.number(), source, address, direct, survives)) {
                answering.add(address);
                node.later(world.roundTripMillis(), () -> listener.answered(address));
            } else {
                node.later(TIMEOUT_MILLIS, () -> listener.missed(address));
                if (answering.remove(address)) {
                    alertness.raise();
                }
            }
        }
    }

    @Override
    public void close() {
        alertness.forget(onAlert);
        watched = new TreeSet<>();
        asked = new TreeSet<>();
    }
}
