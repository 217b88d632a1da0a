// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static io.selvedge.node.status.SteadyClock.nowMillis;

import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.paths.FpingProber;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.node.paths.Prober;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.paths.Health;
import io.selvedge.paths.HealthProbeHistory;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerHealth.Fault;
import io.selvedge.paths.PeerHealth.Step;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.liveness.RttEstimator;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.FlapDamping;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends probes to all peers from where pods live, and leaves on the board what became of them; of a
 * way that is dead, also why, and of one that lives, which packets are too large for it. What takes
 * seconds to find out is found by a thread of its own, one thing at a time.
 */
public final class HealthActor extends AbstractBehavior<HealthActor.Command> {
    private static final Duration TICK = Duration.ofSeconds(1);

    /** After an answer that may be good news, which somebody waits for. */
    private static final Duration SOON = Duration.ofMillis(100);

    /** Peers of which a verdict costs less than a timer does. */
    private static final int FEW = 8;

    /** Of more, good news waits for the tick: a verdict is made of all. */
    private static final int MANY = 256;

    public sealed interface Command {}

    /** The machine holds this plan now. */
    public record Keep(Plan plan) implements Command {}

    private record Answered(IpAddress address, double millis) implements Command {}

    private record Missed(IpAddress address) implements Command {}

    private record Tick() implements Command {}

    /** What a search brought. */
    private record Found(Runnable taken) implements Command {}

    /** Somebody else's firewall is another one. */
    private record Barred() implements Command {}

    /** A pod sent the first packet of a TCP connection again. */
    private record Repeated() implements Command {}

    /**
     * Opens a prober, {@code near} for a cloud agent; {@code listener} may be called by any thread.
     */
    @FunctionalInterface
    public interface Probers {
        Prober open(
                Commands commands, IpAddress source, boolean near, FpingProber.Listener listener);
    }

    /**
     * What it works with.
     *
     * @param host runs programs on the node
     * @param pod runs programs in the probe pod
     * @param knockers ask IKE daemons whether they are there
     * @param firewall has one told when another's firewall got a rule
     * @param unanswered has one told when a pod's TCP gets no answer
     * @param hurry has probes go fast for a moment
     * @param busy whether the machine has more to do than it can
     * @param core told which packets are too large for a path
     */
    public record Parts(
            Commands host,
            Commands pod,
            Probers probers,
            Function<Consumer<IkeProbe>, IkeProber> knockers,
            Consumer<Runnable> firewall,
            Consumer<Runnable> unanswered,
            Runnable hurry,
            BooleanSupplier busy,
            Consumer<NodeInput> core,
            StatusRegistry board) {}

    /**
     * Connectors are compared, so they have a prober that asks all at one pace, however many other
     * peers there are.
     */
    private record Asker(ProbeSource from, boolean ofConnectors) {}

    private final Parts parts;
    private final TimerScheduler<Command> timers;
    private final Diagnosis diagnosis;
    private final FpingProber.Listener listener;
    private final HealthProbeHistory proofs = new HealthProbeHistory();
    private final RttEstimator distances = new RttEstimator();
    private final DiagnosisCache reasons = new DiagnosisCache();
    private final DiagnosisQueue searches;
    private final Map<Asker, Prober> probers = new HashMap<>();
    private final PathMtus sizes = new PathMtus();
    private final TcpUdpProbe connections = new TcpUdpProbe();
    private final ProbeTargets ways;
    private final HealthEvaluator verdicts;

    /** By peer, since when its packets take the path that they take. */
    private Map<String, Long> since = Map.of();

    /** Those who flood are not probed: answers would be lost among what they send. */
    private Set<IpAddress> slowed = Set.of();

    private @Nullable Plan plan;
    private Map<IpAddress, IpAddress> connectors = Map.of();
    private @Nullable NodeInput told;
    private @Nullable NodeInput relays;
    private Map<Subject, FlapDamping.Probed> probed = Map.of();

    private HealthActor(
            ActorContext<Command> context, TimerScheduler<Command> timers, Parts parts) {
        super(context);
        this.parts = parts;
        this.timers = timers;
        this.ways = new ProbeTargets(parts.host(), parts.pod());
        this.verdicts =
                new HealthEvaluator(
                        ways,
                        proofs,
                        connections,
                        sizes,
                        reasons,
                        parts.board().faults(),
                        SteadyClock::nowMillis);
        this.diagnosis = new Diagnosis(parts.host(), parts.knockers());
        var self = context.getSelf();
        this.searches =
                new DiagnosisQueue(
                        taken -> self.tell(new Found(taken)), parts.busy(), SteadyClock::nowMillis);
        parts.firewall().accept(() -> self.tell(new Barred()));
        parts.unanswered().accept(() -> self.tell(new Repeated()));
        this.listener =
                new FpingProber.Listener() {
                    @Override
                    public void answered(IpAddress address) {
                        answered(address, 0);
                    }

                    @Override
                    public void answered(IpAddress address, double millis) {
                        self.tell(new Answered(address, millis));
                    }

                    @Override
                    public void missed(IpAddress address) {
                        self.tell(new Missed(address));
                    }
                };
        timers.startTimerWithFixedDelay(new Tick(), TICK);
    }

    public static Behavior<Command> create(Parts parts) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new HealthActor(context, timers, parts)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Keep.class, this::onKeep)
                .onMessage(Answered.class, this::onAnswered)
                .onMessage(Missed.class, this::onMissed)
                .onMessage(Found.class, this::onFound)
                .onMessage(Barred.class, _ -> onBarred())
                .onMessage(Repeated.class, _ -> onRepeated())
                .onMessage(Tick.class, _ -> onTick())
                .onSignal(PreRestart.class, _ -> stop())
                .onSignal(PostStop.class, _ -> stop())
                .build();
    }

    private Behavior<Command> onKeep(Keep keep) {
        plan = keep.plan();
        connectors = ways.behindConnectors(keep.plan());
        boolean near = !keep.plan().cloud().connector().isEmpty();
        var asked = new HashMap<Asker, SortedSet<IpAddress>>();
        var all = new TreeSet<IpAddress>();
        for (var peer : keep.plan().peers().values()) {
            if (slowed.contains(peer.address())) {
                continue;
            }
            for (var way : ways.of(keep.plan(), peer)) {
                var asker = new Asker(way.from(), connectors.containsKey(way.target()));
                asked.computeIfAbsent(asker, _ -> new TreeSet<>()).add(way.target());
                all.add(way.target());
            }
        }
        probers.entrySet()
                .removeIf(each -> {
                    boolean idle = !asked.containsKey(each.getKey());
                    if (idle) {
                        each.getValue().close();
                    }
                    return idle;
                });
        asked.forEach((asker, targets) ->
                probers.computeIfAbsent(
                                asker,
                                _ ->
                                        parts.probers()
                                                .open(
                                                        asker.from().commands(),
                                                        asker.from().source(),
                                                        near,
                                                        listener))
                        .watch(targets, targets));
        proofs.retain(all);
        distances.retain(all);
        return this;
    }

    private Behavior<Command> onAnswered(Answered answer) {
        boolean carried = proofs.of(answer.address(), nowMillis()).health() == Health.CARRIES;
        proofs.answered(answer.address(), nowMillis());
        // A machine that is busy is far from all; and who has no services need not know at once.
        if (!parts.busy().getAsBoolean()
                && distances.answered(answer.address(), answer.millis(), nowMillis())
                && parts.board().serving().around() != null) {
            probers.values()
                    .forEach(prober -> prober.doubt(new TreeSet<>(Set.of(answer.address()))));
        }
        tellOfConnector(answer.address(), true);
        if (!carried && plan != null && plan.peers().size() <= FEW) {
            return onTick();
        }
        if (!carried
                && plan != null
                && plan.peers().size() <= MANY
                && !timers.isTimerActive(SOON)) {
            timers.startSingleTimer(SOON, new Tick(), SOON);
        }
        return this;
    }

    private Behavior<Command> onMissed(Missed miss) {
        proofs.missed(miss.address(), nowMillis());
        tellOfConnector(miss.address(), false);
        return this;
    }

    private void tellOfConnector(IpAddress asked, boolean answered) {
        var connector = connectors.get(asked);
        if (connector != null) {
            parts.core().accept(new NodeInput.ForwardingProbed(connector, answered));
        }
        if (plan == null || plan.cloud().connector().isEmpty()) {
            return;
        }
        var silent =
                new NodeInput.ConnectorSilent(
                        plan.cloud().connector().stream()
                                .filter(address ->
                                        proofs.of(address, nowMillis()).health() == Health.DEAD)
                                .collect(Collectors.toSet()));
        if (!silent.equals(told)) {
            told = silent;
            parts.core().accept(silent);
        }
    }

    private Behavior<Command> onFound(Found found) {
        found.taken().run();
        return this;
    }

    /** What passed may pass no more, and what did not may. */
    private Behavior<Command> onBarred() {
        reasons.doubt();
        sizes.doubt(nowMillis());
        connections.doubt(nowMillis());
        return this;
    }

    /** Whom it was for is not told, so TCP is tried with all. */
    private Behavior<Command> onRepeated() {
        connections.doubt(nowMillis());
        return this;
    }

    private Behavior<Command> onTick() {
        parts.board().heartbeats().beat("health");
        var current = plan;
        if (current == null) {
            return this;
        }
        if (!slowed.equals(parts.board().slowed().peers())) {
            slowed = parts.board().slowed().peers();
            onKeep(new Keep(current));
        }
        var paths = parts.board().paths().peers();
        hurryWhereWaysAreNew(paths);
        var healths = new TreeMap<String, PeerHealth>();
        for (var peer : current.peers().values()) {
            var path = paths.get(peer.name());
            var health =
                    slowed.contains(peer.address())
                                    && path != null
                                    && path.state() == PeerPath.State.UP
                            ? HealthEvaluator.ofFlooder(peer)
                            : verdicts.of(current, peer, path);
            if (path != null
                    && (health.health() == Health.CARRIES || sizes.ofPods(peer.name()) != null)) {
                trySize(current, peer, path);
            }
            healths.put(peer.name(), health);
            parts.board().flights().see(health);
        }
        sizes.retain(healths.keySet());
        tryConnections(current);
        searchReasons(current);
        searches.endRound(healths.size());
        parts.board().leave(new StatusRegistry.Tunnels(healths));
        tellOfPeers(current, healths);
        var proven = new NodeInput.RelaysProven(HealthEvaluator.ofRelays(current, paths, healths));
        if (!proven.equals(relays)) {
            relays = proven;
            parts.core().accept(proven);
        }
        return this;
    }

    private void tellOfPeers(Plan current, Map<String, PeerHealth> healths) {
        var now = new HashMap<Subject, FlapDamping.Probed>();
        for (var peer : current.peers().values()) {
            now.put(
                    peer.peer(),
                    new FlapDamping.Probed(
                            Objects.requireNonNull(healths.get(peer.name())).health(),
                            distances.of(ways.of(current, peer).getFirst().target())));
        }
        if (!now.equals(probed)) {
            probed = now;
            parts.core().accept(new NodeInput.Probed(now));
        }
    }

    /** A way that came back is told as soon as one that fell. */
    private void hurryWhereWaysAreNew(Map<String, PeerPath> paths) {
        var now = new HashMap<String, Long>();
        paths.forEach((peer, path) -> now.put(peer, path.sinceMillis()));
        if (!now.equals(since)) {
            since = now;
            parts.hurry().run();
        }
    }

    private void searchReasons(Plan current) {
        var due = reasons.endRound(nowMillis());
        if (!due.isEmpty()) {
            searches.want(
                    true,
                    DiagnosisQueue.NEVER,
                    () -> {
                        reasons.searching(due, nowMillis());
                        return () -> diagnosis.of(due, current);
                    },
                    this::found);
        }
    }

    /** What stops packets on this machine may be ours to mend, and the kernel not have told. */
    private void found(Map<String, Fault> faults) {
        reasons.found(faults);
        if (faults.values().stream()
                .anyMatch(each -> each.step() == Step.NODE || each.step() == Step.ROUTE)) {
            parts.core().accept(new NodeInput.MachineDoubted());
        }
    }

    /** Where pods' probes are answered, TCP and UDP are to be, too. */
    private void tryConnections(Plan current) {
        var pinged = new TreeSet<IpAddress>();
        for (var peer : current.peers().values()) {
            for (var way : ways.of(current, peer)) {
                if (ways.isOfPods(way)
                        && proofs.of(way.target(), nowMillis()).health() == Health.CARRIES) {
                    pinged.add(way.target());
                }
            }
        }
        var due = connections.due(pinged, nowMillis());
        if (!due.isEmpty()) {
            searches.want(
                    connections.isUrgent(due.getFirst()),
                    connections.triedAt(due.getFirst()),
                    () -> () -> TcpUdpProbe.unanswered(parts.pod(), due),
                    unanswered -> connections.found(due, unanswered, nowMillis()));
        }
    }

    /** Looks for packets that are too large, in each tunnel that packets take. */
    private void trySize(Plan current, PeerPlan peer, PeerPath path) {
        if (sizes.isDue(path, nowMillis())) {
            searches.want(
                    false,
                    sizes.triedAt(path),
                    () -> {
                        sizes.trying(path, nowMillis());
                        var ofPods =
                                ways.of(current, peer).stream().filter(ways::isOfPods).toList();
                        return () -> PmtuSearch.of(ways.ofNodes(current, peer), ofPods);
                    },
                    found -> {
                        if (sizes.found(path, found, nowMillis())) {
                            parts.core()
                                    .accept(
                                            new NodeInput.PathLimited(
                                                    peer.address(), found.tunnel()));
                        }
                    });
        }
    }

    private Behavior<Command> stop() {
        probers.values().forEach(Prober::close);
        return this;
    }
}
