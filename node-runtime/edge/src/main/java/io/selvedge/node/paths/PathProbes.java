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
 * The probes and knocks that a {@link PathLogic} wants, of whose answers it is told. Used by the
 * thread of its {@link PathController}.
 */
final class PathProbes implements AutoCloseable {
    /** Knocks at a door in a second: one of two is answered soon, also where much is lost. */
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

    /** Has these direct paths probed at once. */
    void doubt(SortedSet<IpAddress> peers) {
        if (directProber != null && !peers.isEmpty()) {
            directProber.doubt(peers);
        }
    }

    /** Says that a second went by. */
    void tick() {
        answers = 0;
        knocks.forEach(this::knock);
    }

    boolean isComparing() {
        return watcher != null;
    }

    /** Nobody is in doubt, and no prober in a hurry. */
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

    /** A tunnel that answers nothing is asked for answers, in it and beside it. */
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
     * Probes are for choosing between two ways: the relay is asked when a direct path is amiss, or
     * when it is silent itself.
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

    /** The next look makes of it what is to be made. */
    private boolean answered(IkeProbe door) {
        logic.answered(door, millis.getAsLong());
        return false;
    }

    /** True when it may change a path. */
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

    /** Hears what becomes of the probes by which a direct path is compared with the relay. */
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

    /** Hears what becomes of the probes by which connectors are compared. */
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
