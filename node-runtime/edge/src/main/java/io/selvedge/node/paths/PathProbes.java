// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.select.PathLogic;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the path probes and IKE probes that {@link PathLogic} requests, and passes the results back to it. Used only by the thread of the owning {@link PathController}.
 */
final class PathProbes implements AutoCloseable {
    /**
     * The number of IKE probes sent to each endpoint per second, so that a reply arrives soon even on a lossy link.
     */
    private static final int KNOCKS = 2;

    private final PathController.Parts parts;
    private final PathLogic logic;
    private final ProbeLog log;
    private final LongSupplier millis;
    private final Consumer<BooleanSupplier> mailbox;
    private final IkeProber knocker;
    private @Nullable Plan plan;
    private @Nullable Prober relayProber;
    private @Nullable Prober directProber;
    private @Nullable Prober watcher;
    private SortedSet<IkeProbe> knocks = new TreeSet<>();
    private SortedSet<IpAddress> silent = new TreeSet<>();
    private SortedSet<IpAddress> asked = new TreeSet<>();
    private int answers;

    PathProbes(
            PathController.Parts parts,
            PathLogic logic,
            ProbeLog log,
            LongSupplier millis,
            Consumer<BooleanSupplier> mailbox) {
        this.parts = parts;
        this.logic = logic;
        this.log = log;
        this.millis = millis;
        this.mailbox = mailbox;
        this.knocker = parts.knockers().open(door -> mailbox.accept(() -> answered(door)));
    }

    void keep(Plan next) {
        plan = next;
        probe(next);
    }

    /**
     * Probes the direct paths to the given peers immediately at the fast rate.
     */
    void doubt(SortedSet<IpAddress> peers) {
        if (directProber != null && !peers.isEmpty()) {
            directProber.doubt(peers);
        }
    }

    /**
     * Sends the next round of IKE probes. Must be called once per second.
     */
    void tick() {
        answers = 0;
        knocks.forEach(this::knock);
    }

    boolean isComparing() {
        return watcher != null;
    }

    /**
     * Returns whether no peer is suspect and no prober runs at the fast rate.
     */
    boolean isCalm() {
        return silent.isEmpty() && knocks.isEmpty() && answers <= logic.paths().size();
    }

    @Override
    public void close() {
        knocker.close();
        Stream.of(relayProber, directProber, watcher)
                .filter(Objects::nonNull)
                .forEach(Prober::close);
    }

    /**
     * Updates the probers from a decision. An unresponsive peer is probed both through its tunnel and outside it with IKE probes.
     */
    void suspect(PathDecision steps, Plan current) {
        steps.knocks().stream().filter(door -> !knocks.contains(door)).forEach(this::knock);
        knocks = steps.knocks();
        var own = current.ownAddress();
        if (watcher == null && own != null && !steps.watched().isEmpty()) {
            watcher = parts.watchers().open(own, 0, new Watching());
        }
        if (watcher != null) {
            watcher.watch(steps.watched(), steps.watched());
        }
        if (!silent.equals(steps.silent()) || !asked.equals(steps.asked())) {
            silent = steps.silent();
            asked = steps.asked();
            probe(current);
        }
        doubt(steps.unanswered());
    }

    /**
     * Updates the addresses that are probed to choose between direct paths and the relay. The relay is probed only while a direct path is suspect or the relay itself is unresponsive.
     */
    private void probe(Plan next) {
        var source = next.ownAddress();
        if (source == null || (parts.direct() == null && relayProber == null && silent.isEmpty())) {
            return;
        }
        if (relayProber == null || directProber == null) {
            relayProber = parts.probers().open(source, 0, new Probing());
            directProber = parts.probers().open(source, IpResource.PROBE_TOS, new Probing());
        }
        var peers = addresses(next, Daemon.DIRECT);
        directProber.watch(peers, among(peers, asked));
        var relays = addresses(next, Daemon.RELAY);
        var doubtful = among(relays, silent);
        relayProber.watch(peers.isEmpty() ? doubtful : relays, doubtful);
    }

    private void knock(IkeProbe door) {
        for (int i = 0; i < KNOCKS; i++) {
            knocker.knock(door);
        }
    }

    /**
     * Records an IKE probe reply. Returns false because the reply can wait for the next regular reconciliation.
     */
    private boolean answered(IkeProbe door) {
        logic.answered(door, millis.getAsLong());
        return false;
    }

    /**
     * Records a path probe reply and returns whether it may change a path.
     */
    private boolean answered(IpAddress address) {
        long now = millis.getAsLong();
        answers++;
        log.answered(address, now);
        return plan != null && logic.isNews(plan, address, now);
    }

    private static SortedSet<IpAddress> among(
            SortedSet<IpAddress> addresses, SortedSet<IpAddress> chosen) {
        var among = new TreeSet<>(addresses);
        among.retainAll(chosen);
        return among;
    }

    private static SortedSet<IpAddress> addresses(Plan plan, Daemon daemon) {
        return plan.peers().values().stream()
                .filter(peer -> peer.daemon() == daemon)
                .map(PeerPlan::address)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Receives the results of the probes that compare direct paths with the relay.
     */
    private final class Probing implements FpingProber.Listener {
        @Override
        public void answered(IpAddress address) {
            mailbox.accept(() -> PathProbes.this.answered(address));
        }

        @Override
        public void missed(IpAddress address) {
            mailbox.accept(() -> {
                log.timedOut(address);
                return false;
            });
        }
    }

    /**
     * Receives the results of the probes that compare connectors with each other.
     */
    private final class Watching implements FpingProber.Listener {
        @Override
        public void answered(IpAddress connector) {
            mailbox.accept(() -> logic.watched(connector, millis.getAsLong()));
        }

        @Override
        public void missed(IpAddress connector) {
            mailbox.accept(() -> {
                logic.missed(connector, millis.getAsLong());
                return false;
            });
        }
    }
}
