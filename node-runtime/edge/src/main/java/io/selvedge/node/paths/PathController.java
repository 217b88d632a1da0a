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
 * Keeps the paths of the plan that the machine holds: looks at associations and routes, and does
 * what the {@link PathLogic} wants. Used by one thread; {@link #look} blocks on the drivers, and
 * when it fails, looking again later is all there is to do.
 */
public final class PathController implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PathController.class);

    /** Ticks between two looks at the path routes when nobody is said to have changed them. */
    private static final int ROUTES_EVERY = 30;

    /** Ticks between two questions to the IKE daemons while nothing happens. */
    private static final int DAEMONS_EVERY = 3;

    /** Packets to one peer in a tick that are more than the fabric's own: pods talk. */
    private static final int TALK = 3;

    /** Makes a prober that probes from an address, with a TOS. */
    @FunctionalInterface
    public interface Probers {
        Prober open(IpAddress source, int tos, FpingProber.Listener listener);
    }

    /** Makes a knocker. */
    @FunctionalInterface
    public interface Knockers {
        IkeProber open(Consumer<IkeProbe> answered);
    }

    /**
     * What it works with.
     *
     * @param direct null on a connector, which has no peers but by the relay
     * @param core told of every look, and when what the machine holds is worth one
     * @param watchers make probers that compare connectors
     * @param traversals make one that tells, on any thread, what reflectors answer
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

    /** The tick when the daemon of direct paths was last asked, and whether pods talked by then. */
    private int heard;

    private boolean talking;

    /** Whether the look of this tick can be spared. */
    private boolean sparing;

    private boolean hastened;
    private boolean settled;

    /**
     * @param millis a clock that never jumps
     * @param mailbox given tasks by any thread, has the one thread do them, and look soon after one
     *     that says true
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

    /** The plan whose paths are kept; null before the first. */
    public @Nullable Plan plan() {
        return plan;
    }

    /** How each peer is reached, as of the last look, by the peer's name. */
    public SortedMap<String, PeerPath> paths() {
        return logic.paths();
    }

    /** Whether it compares connectors, and so has news that cannot wait. */
    public boolean isComparing() {
        return probes.isComparing();
    }

    /** Takes over a plan that the machine holds; true when it is another one. */
    public boolean keep(Plan next) {
        if (next.equals(plan)) {
            return false;
        }
        plan = next;
        probes.keep(next);
        return true;
    }

    /** Has the next look ask the machine for the routes, for somebody may have changed them. */
    public void doubt() {
        routes = null;
    }

    /** Has a direct path that still carries probed at once: its other end has left it. */
    public void doubt(Subject peer) {
        var planned = plan == null ? null : plan.peers().get(peer);
        if (planned != null && logic.isCarried(planned)) {
            probes.doubt(new TreeSet<>(Set.of(planned.address())));
        }
    }

    /** Notes the largest packet that passes to a peer; the next look makes the routes so. */
    public void limit(IpAddress peer, int mtu) {
        logic.limit(peer, mtu);
    }

    /** Notes what became of a probe of a connector's pods. */
    public void podsProbed(IpAddress connector, boolean answered) {
        logic.podsProbed(connector, answered, millis.getAsLong());
        hastened |= !answered;
    }

    /** Has the next tick look whatever is known: something happened, and nobody had the time. */
    public void hasten() {
        hastened = true;
    }

    /** Says that a second went by. */
    public void tick() {
        if (++ticks % ROUTES_EVERY == 0) {
            doubt();
        }
        sparing = ticks % DAEMONS_EVERY != 0 && !hastened && isCalm();
        probes.tick();
    }

    /** Looks at everything, and does what is to be done; at rest, not at each tick. */
    public void look() throws IOException {
        boolean spared = sparing && routes != null;
        sparing = false;
        if (spared) {
            return;
        }
        hastened = false;
        var current = Objects.requireNonNull(plan, "no plan to keep yet");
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
     * Nobody talks but the fabric itself, and no prober is in a hurry: a tunnel that ends says so
     * itself, and asking costs a millisecond of processor time at both ends.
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
     * Of a daemon that does not answer, what it said last: whether packets pass, probes tell. The
     * paths of the other one are seen to meanwhile, and the machine's driver says what is wrong.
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
            LOG.atWarn().log("the {} IKE daemon does nothing: {}", daemon, why.getMessage());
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
                .log("routes of paths: add {}, remove {}", added, diff.remove());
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
