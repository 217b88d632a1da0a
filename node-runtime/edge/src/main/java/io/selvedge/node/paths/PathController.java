// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.driver.Driver;
import io.selvedge.driver.IpsecBackend;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordType;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.status.FlightRecorder;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.paths.SaListDebouncer;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.select.PathLogic;
import io.selvedge.plan.Diff;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.PeerPlan.Daemon;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the paths of the applied plan: reads the IKE SAs and routes, and executes the decisions of {@link PathLogic}. {@link #reconcile} blocks on the drivers, and the caller handles a failure by calling it again later. Not thread-safe.
 */
public final class PathController implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PathController.class);

    /**
     * The number of ticks between two reads of the path routes when no change has been reported.
     */
    private static final int ROUTES_EVERY = 30;

    /**
     * The number of ticks between two polls of the IKE daemons while the node is idle.
     */
    private static final int DAEMONS_EVERY = 3;

    /**
     * The number of packets per tick to one peer above which pods are assumed to be sending, because Selvedge's own traffic stays within this number.
     */
    private static final int TALK = 3;

    /**
     * Creates a prober that sends from a source address with an IP TOS value.
     */
    @FunctionalInterface
    public interface Probers {
        Prober open(IpAddress source, int tos, FpingProber.Listener listener);
    }

    /**
     * Creates an IKE prober that reports replies to the given listener.
     */
    @FunctionalInterface
    public interface Knockers {
        IkeProber open(Consumer<IkeProbe> answered);
    }

    /**
     * The dependencies of the {@link PathController}.
     * @param direct the IKE daemon for direct tunnels; null on a connector, which has only relay tunnels
     * @param core receives the result of each reconciliation and reports of suspected drift
     * @param connectorProbers creates the probers that compare connectors
     * @param traversals creates the NAT traversal, given a listener for STUN results that may be called from any thread
     */
    public record Parts(
            IpsecBackend relay,
            @Nullable IpsecBackend direct,
            Driver<IpResource> routes,
            OperationLedger ledger,
            FlightRecorder flights,
            Consumer<NodeInput> core,
            Probers probers,
            Probers watchers,
            Knockers knockers,
            Function<Consumer<StunResult>, Traversal> traversals,
            InstantSource clock) {}

    private final Parts parts;
    private final LongSupplier millis;
    private final Traversal traversal;
    private final Map<RecordType, Payload> said = new HashMap<>();
    private final PathLogic logic;
    private final PathProbes probes;
    private @Nullable Plan plan;
    private @Nullable SortedSet<String> routes;
    private @Nullable SortedSet<String> brought;
    private final Map<Daemon, SaListDebouncer> last = new EnumMap<>(Daemon.class);
    private final Set<Daemon> away = EnumSet.noneOf(Daemon.class);
    private int ticks;

    /**
     * The tick at which the daemon for direct tunnels was last polled.
     */
    private int heard;

    private boolean talking;

    /**
     * Whether the reconciliation for the current tick can be skipped.
     */
    private boolean sparing;

    private boolean hastened;
    private boolean settled;

    /**
     * Creates a controller that has no plan yet.
     * @param millis a monotonic clock in milliseconds
     * @param mailbox accepts tasks from any thread and runs them on the controller's thread; if a task returns true, {@link #reconcile} must be called soon
     */
    public PathController(Parts parts, LongSupplier millis, Consumer<BooleanSupplier> mailbox) {
        this.parts = parts;
        this.millis = millis;
        var log = new ProbeLog();
        this.logic = new PathLogic(log);
        this.probes = new PathProbes(parts, logic, log, millis, mailbox);
        this.traversal =
                parts.traversals().apply(seen -> mailbox.accept(() -> logic.reflected(seen)));
    }

    /**
     * Returns the plan whose paths are reconciled, or null before the first plan.
     */
    public @Nullable Plan plan() {
        return plan;
    }

    /**
     * Returns the path to each peer as of the last reconciliation, by peer name.
     */
    public SortedMap<String, PeerPath> paths() {
        return logic.paths();
    }

    /**
     * Returns whether the node is comparing several connectors, in which case reconciliation must not be delayed.
     */
    public boolean isComparing() {
        return probes.isComparing();
    }

    /**
     * Sets the plan that has been applied to the host, and returns whether it differs from the previous plan.
     */
    public boolean keep(Plan next) {
        if (next.equals(plan)) {
            return false;
        }
        plan = next;
        probes.keep(next);
        return true;
    }

    /**
     * Makes the next reconciliation read the routes from the kernel again, because another program may have changed them.
     */
    public void doubt() {
        routes = null;
    }

    /**
     * Probes the direct path to a peer immediately if the path is still in use here. Called when the peer has abandoned that path.
     */
    public void doubt(Subject peer) {
        var planned = plan == null ? null : plan.peers().get(peer);
        if (planned != null && logic.isCarried(planned)) {
            probes.doubt(new TreeSet<>(Set.of(planned.address())));
        }
    }

    /**
     * Sets the path MTU to a peer, in bytes, or removes the limit if {@code mtu} is 0. The next reconciliation updates the routes.
     */
    public void limit(IpAddress peer, int mtu) {
        logic.limit(peer, mtu);
    }

    /**
     * Records the result of a health probe to the pod network behind a connector.
     */
    public void podsProbed(IpAddress connector, boolean answered) {
        logic.podsProbed(connector, answered, millis.getAsLong());
        hastened |= !answered;
    }

    /**
     * Forces a reconciliation at the next tick, for an event that could not be handled immediately.
     */
    public void hasten() {
        hastened = true;
    }

    /**
     * Advances the controller's timers. Must be called once per second.
     */
    public void tick() {
        if (++ticks % ROUTES_EVERY == 0) {
            doubt();
        }
        sparing = ticks % DAEMONS_EVERY != 0 && !hastened && isCalm();
        probes.tick();
    }

    /**
     * Reads the IKE SAs and routes and applies the necessary changes. While the node is idle, the calls for some ticks are skipped.
     */
    public void look() throws IOException {
        boolean spared = sparing && routes != null;
        sparing = false;
        if (spared) {
            return;
        }
        hastened = false;
        var current = Objects.requireNonNull(plan, "cannot reconcile paths before a plan is set");
        try {
            var observed = observe().adoptedBy(current);
            var steps = logic.step(current, observed, millis.getAsLong());
            settled = steps.settled();
            probes.suspect(steps, current);
            if (steps.doubtful()) {
                parts.core().accept(new NodeInput.MachineDoubted());
            }
            bring(observed, steps);
            for (var action : steps.actions()) {
                if (!away.contains(action.daemon())) {
                    act(action);
                }
            }
            tell(steps, current);
            traversal.keep(steps.errands());
            var paths = logic.paths();
            steps.left().forEach(parts.flights()::note);
            parts.flights().see(current, observed, paths);
            parts.core().accept(new NodeInput.PathsSeen(current, observed, paths));
        } catch (IOException failed) {
            routes = null;
            throw failed;
        }
    }

    @Override
    public void close() {
        probes.close();
        traversal.close();
    }

    private void tell(PathDecision steps, Plan current) {
        for (var peer : current.peers().values()) {
            if (steps.left().containsKey(peer.name())) {
                parts.core().accept(new NodeInput.Detoured(peer.peer()));
            }
        }
        for (var word : steps.said()) {
            if (!word.equals(said.put(word.type(), word))) {
                parts.core().accept(new NodeInput.Said(word));
            }
        }
        if (current.peers().values().stream()
                .anyMatch(peer ->
                        (peer.detours().overUdp() != null)
                                != steps.blocked().contains(peer.peer()))) {
            parts.core().accept(new NodeInput.UdpBlocked(steps.blocked()));
        }
        if (current.peers().values().stream()
                .anyMatch(
                        peer -> peer.isPastWorker() != steps.pastWorkers().contains(peer.peer()))) {
            parts.core().accept(new NodeInput.WorkersAway(steps.pastWorkers()));
        }
    }

    /**
     * Returns whether the node is idle: all paths are up, pods send no traffic, and no prober runs at the fast rate. Polls can then be skipped, because the daemon reports deleted tunnels by itself and each poll costs a millisecond of CPU time in both processes.
     */
    private boolean isCalm() {
        return parts.direct() != null
                && settled
                && probes.isCalm()
                && away.isEmpty()
                && !talking
                && !logic.paths().isEmpty()
                && logic.paths().values().stream().allMatch(path -> path.state() == State.UP);
    }

    private ObservedPaths observe() throws IOException {
        var standing = routes == null ? parts.routes().observe() : routes;
        routes = standing;
        var before = last.getOrDefault(Daemon.DIRECT, new SaListDebouncer()).believed();
        var relay = associations(Daemon.RELAY, parts.relay());
        var direct = associations(Daemon.DIRECT, parts.direct());
        long quiet = (long) TALK * Math.max(1, ticks - heard);
        talking = direct.stream().anyMatch(each -> packetsOut(each, before) > quiet);
        heard = ticks;
        return new ObservedPaths(relay, direct, standing);
    }

    private static long packetsOut(IkeSa association, List<IkeSa> before) {
        return association.packetsOut()
                - before.stream()
                        .filter(each -> each.id() == association.id())
                        .mapToLong(IkeSa::packetsOut)
                        .sum();
    }

    /**
     * Returns the IKE SAs of a daemon, or its last known SAs if the daemon does not respond. Probes still show whether packets pass, the other daemon's paths are still reconciled, and the host's IPsec driver reports the fault.
     */
    private List<IkeSa> associations(Daemon daemon, @Nullable IpsecBackend backend)
            throws IOException {
        if (backend == null) {
            return List.of();
        }
        try {
            var answer = backend.associations();
            var listings = last.computeIfAbsent(daemon, _ -> new SaListDebouncer());
            hastened |= !listings.take(answer);
            away.remove(daemon);
            return listings.believed();
        } catch (IOException silent) {
            var known = last.get(daemon);
            if (known == null) {
                throw silent;
            }
            isAway(daemon, silent);
            return known.believed();
        }
    }

    private void isAway(Daemon daemon, IOException why) {
        if (away.add(daemon)) {
            LOG.atWarn().log("the {} IKE daemon is unavailable: {}", daemon, why.getMessage());
            parts.core().accept(new NodeInput.MachineDoubted());
        }
    }

    private void bring(ObservedPaths observed, PathDecision steps) throws IOException {
        var diff = Diff.between(observed.routes(), steps.routes());
        var wanted = new TreeSet<>(steps.routes().keySet());
        if (diff.isEmpty()) {
            brought = wanted;
            return;
        }
        var added = diff.add().stream().map(planned -> planned.resource().key()).toList();
        var cause = (wanted.equals(brought) ? "drift: " : "") + cause(diff, steps);
        LOG.atInfo()
                .addKeyValue("cause", cause)
                .addKeyValue("left", steps.left())
                .log("updating path routes: add {}, remove {}", added, diff.remove());
        var driver = parts.routes();
        parts.ledger().note(driver.name(), diff.size(), cause, parts.clock().instant());
        routes = null;
        driver.apply(diff);
        brought = wanted;
    }

    private static String cause(Diff<IpResource> diff, PathDecision steps) {
        if (!diff.add().isEmpty()) {
            return diff.add().getFirst().reason().toString();
        }
        return steps.left().isEmpty()
                ? "no longer planned: " + diff.remove().first()
                : String.join("; ", steps.left().values());
    }

    private void act(PathAction action) {
        var backend =
                switch (action.daemon()) {
                    case RELAY -> parts.relay();
                    case DIRECT -> Objects.requireNonNull(parts.direct());
                };
        LOG.atInfo()
                .addKeyValue("connection", action.connectionName())
                .addKeyValue("cause", action.cause())
                .log(action.getClass().getSimpleName());
        parts.flights()
                .note(
                        action.peer(),
                        action.getClass().getSimpleName().toLowerCase(Locale.ROOT)
                                + ": "
                                + action.cause());
        parts.ledger().note(backend.name(), 1, action.cause(), parts.clock().instant());
        try {
            switch (action) {
                case PathAction.Initiate(_, var connection, _) -> backend.initiate(connection);
                case PathAction.Widen(_, var connection, _) -> backend.widen(connection);
                case PathAction.Prefer(_, var child, _, _) -> backend.rekey(child);
                case PathAction.Terminate(_, var id, _, _) -> backend.terminate(id);
            }
        } catch (IOException refused) {
            isAway(action.daemon(), refused);
        }
    }
}
