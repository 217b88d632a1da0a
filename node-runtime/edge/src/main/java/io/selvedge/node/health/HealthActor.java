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
 * Probes all peers from the pod network and publishes their health to the status registry. Also diagnoses the cause when a path is down, and measures the path MTU when a path is up. Slow diagnostic tasks run one at a time on a separate thread.
 */
public final class HealthActor extends AbstractBehavior<HealthActor.Command> {
    private static final Duration TICK = Duration.ofSeconds(1);

    /**
     * The delay before health is re-evaluated after a reply on a path that was not healthy, so that a recovery is reported quickly.
     */
    private static final Duration SOON = Duration.ofMillis(100);

    /**
     * The peer count up to which health is re-evaluated immediately after such a reply, because the evaluation costs less than a timer.
     */
    private static final int FEW = 8;

    /**
     * The peer count above which a recovery is reported only at the next tick, because each evaluation covers all peers.
     */
    private static final int MANY = 256;

/**
     * A message that the {@link HealthActor} accepts.
     */
    public sealed interface Command {}

    /**
     * Reports that a plan has been applied to the host, so that its peers must be probed.
     */
    public record Keep(Plan plan) implements Command {}

    private record Answered(IpAddress address, double millis) implements Command {}

    private record Missed(IpAddress address) implements Command {}

    private record Tick() implements Command {}

    /**
     * Delivers the result of a diagnostic task as a callback to run on the actor's thread.
     */
    private record Found(Runnable taken) implements Command {}

    /**
     * Reports that another program has changed the host's firewall rules.
     */
    private record Barred() implements Command {}

    /**
     * Reports that a pod has retransmitted a TCP SYN.
     */
    private record Repeated() implements Command {}

    /**
     * Creates probers. {@code inCloud} is true on a cloud agent. The {@code listener} may be called from any thread.
     */
    @FunctionalInterface
    public interface Probers {
        Prober open(
                Commands commands, IpAddress source, boolean near, FpingProber.Listener listener);
    }

    /**
     * The dependencies of the {@link HealthActor}.
     * @param host runs programs on the node
     * @param pod runs programs in the probe pod
     * @param ikeProbers creates probers that check whether IKE daemons respond
     * @param onFirewallChange registers a callback for when another program adds a firewall rule
     * @param onSynRetransmit registers a callback for when a pod's TCP connection attempt gets no response
     * @param probeFaster increases the probe rate briefly
     * @param busy reports whether the host is overloaded
     * @param core receives probe results and path MTUs for the node's core logic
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
     * Identifies a prober. Connectors have a separate prober, because they are compared with each other and must be probed at the same rate regardless of the number of other peers.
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

    /**
     * The time since which each peer has used its current path, by peer name.
     */
    private Map<String, Long> since = Map.of();

    /**
     * The peers that are throttled for flooding this node. They are not probed, because the replies would be dropped along with their other traffic.
     */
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
        // An overloaded host inflates all round-trip times, and a node without services does not
        // need a quick latency update.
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

    /**
     * Repeats all diagnoses after a firewall change, which may have blocked or unblocked traffic.
     */
    private Behavior<Command> onBarred() {
        reasons.doubt();
        sizes.doubt(nowMillis());
        connections.doubt(nowMillis());
        return this;
    }

    /**
     * Rechecks TCP to all peers, because the notification does not identify the destination.
     */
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

    /**
     * Increases the probe rate when any path has changed, so that a recovery is reported as quickly as a failure.
     */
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

    /**
     * Stores diagnosed faults. A fault on this host also triggers a drift check, because the cause may be a change to managed state that the kernel did not report.
     */
    private void found(Map<String, Fault> faults) {
        reasons.found(faults);
        if (faults.values().stream()
                .anyMatch(each -> each.step() == Step.NODE || each.step() == Step.ROUTE)) {
            parts.core().accept(new NodeInput.MachineDoubted());
        }
    }

    /**
     * Requests a TCP and UDP check for the peers that respond to pings from the pod network.
     */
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

    /**
     * Requests a path MTU measurement for the tunnel to a peer, if a measurement is due.
     */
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
