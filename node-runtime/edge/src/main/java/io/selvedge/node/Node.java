// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.selvedge.disk.FolderLock;
import io.selvedge.driver.Commands;
import io.selvedge.driver.Pressure;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.IpDriver;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.driver.ip.PathRouteDriver;
import io.selvedge.driver.ip.PodEcho;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.nft.BootFilter;
import io.selvedge.driver.nft.BootFilterDriver;
import io.selvedge.driver.nft.FloodBrake;
import io.selvedge.driver.nft.HostRules;
import io.selvedge.driver.nft.HostRulesDriver;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.driver.nft.Unanswered;
import io.selvedge.fabric.trust.View;
import io.selvedge.membership.Trimmed;
import io.selvedge.model.Cidr;
import io.selvedge.model.Report;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.fabric.FabricActor;
import io.selvedge.node.health.HealthActor;
import io.selvedge.node.machine.MachineActor;
import io.selvedge.node.machine.Part;
import io.selvedge.node.machine.Reconciler;
import io.selvedge.node.metrics.HttpDoor;
import io.selvedge.node.names.NameKeeper;
import io.selvedge.node.paths.Alertness;
import io.selvedge.node.paths.FpingProber;
import io.selvedge.node.paths.FpingProber.Use;
import io.selvedge.node.paths.HostTraversal;
import io.selvedge.node.paths.IkeKnocker;
import io.selvedge.node.paths.PathKeeper;
import io.selvedge.node.paths.PathsActor;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.report.ReportsActor;
import io.selvedge.node.services.ServicesActor;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ChangeTimes;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusBoard;
import io.selvedge.plan.NodeDefaults;
import io.selvedge.plan.Plan;
import io.selvedge.plan.StandingPlan;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A running node: the fabric plane, the drivers below it, and the status socket. The cluster plane
 * starts beside it, on cloud nodes with the authority, and may die as it likes. Ending a node ends
 * no tunnel: the IKE daemon and the kernel stay as they are.
 */
public final class Node implements AutoCloseable {
    private static final Pressure PRESSURE = new Pressure();

    /** Silent for longer, a part hangs. */
    private static final Duration HUNG_AFTER = Duration.ofMinutes(1);

    /** The same where everything waits for a processor: a new process would wait, too. */
    private static final Duration HUNG_AFTER_BUSY = Duration.ofMinutes(5);

    private final FolderLock lock;
    private final ActorSystem<NodeGuardian.Message> fabric;
    private final LineServer status;
    private final HttpDoor http;
    private final ClusterStarter cluster;
    private final KernelMonitor kernel;
    private final StatusBoard board;
    private final NameKeeper names;

    private Node(
            FolderLock lock,
            ActorSystem<NodeGuardian.Message> fabric,
            LineServer status,
            HttpDoor http,
            ClusterStarter cluster,
            KernelMonitor kernel,
            StatusBoard board,
            NameKeeper names) {
        this.names = names;
        this.lock = lock;
        this.fabric = fabric;
        this.status = status;
        this.http = http;
        this.cluster = cluster;
        this.kernel = kernel;
        this.board = board;
    }

    /**
     * Starts a node and returns at once.
     *
     * @throws IllegalArgumentException when a setting or the enrolment is wrong, saying what to do
     */
    public static Node start(NodeSettings settings) throws IOException {
        // Akka takes as long to start as all else that is done here, and needs nothing of it.
        var guardian = new CompletableFuture<Behavior<NodeGuardian.Message>>();
        var fabric =
                CompletableFuture.supplyAsync(
                        () ->
                                ActorSystem.create(
                                        Behaviors.<NodeGuardian.Message>setup(_ -> guardian.join()),
                                        "fabric",
                                        Trimmed.of(ConfigFactory.load("fabric"))),
                        task -> Thread.ofPlatform().name("fabric-start").start(task));
        try {
            return start(
                    settings,
                    behavior -> {
                        guardian.complete(behavior);
                        return fabric.join();
                    });
        } finally {
            guardian.complete(Behaviors.stopped());
        }
    }

    private static Node start(
            NodeSettings settings,
            Function<Behavior<NodeGuardian.Message>, ActorSystem<NodeGuardian.Message>> system)
            throws IOException {
        var identity = Identity.load(settings.enrolment());
        Files.createDirectories(
                settings.dataDir(),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        DataFormat.require(settings.dataDir());
        var lock = FolderLock.take(settings.dataDir());
        new FormerSysctls(settings.dataDir()).remember();
        var board = new StatusBoard();
        var desk = new ReportDesk();
        board.faults().tell(desk::fault);
        var ledger = new OperationLedger(desk::operation);
        var host = new Commands(List.of());
        var pods = new PodEcho(host, new ProbeNamespace(host, settings.probeNamespace()));
        var cluster = new ClusterStarter(settings, identity, board, PRESSURE::isHigh, pods::send);
        if (!identity.grant()
                .isConnector()) { // which would write of thousands what each edge does of it
            var flights =
                    new Flights(
                            identity.grant().name(),
                            settings.dataDir(),
                            board.flights(),
                            peer -> cluster.inquiry().flight(peer),
                            Duration.ofSeconds(10));
            board.flights().onFailure(flights::failed);
        }
        var probes = new ProbeCounts();
        var kernel = new KernelMonitor(new Commands(List.of()), settings.ownDevices());
        var names = new NameKeeper(settings.names(), settings.dataDir(), board);
        var family =
                new Assembly(
                        settings,
                        identity,
                        board,
                        ledger,
                        desk,
                        cluster,
                        IkeDaemons.of(settings, identity, why -> desk.healed("ipsec", why)),
                        kernel,
                        names,
                        probes,
                        new Alertness(() -> System.nanoTime() / 1_000_000, PRESSURE::isHigh));
        long started = System.nanoTime();
        var fabric = system.apply(NodeGuardian.create(core(settings, identity), family));
        var answers =
                new NodeStatus(
                        identity.grant().name(),
                        board,
                        ledger,
                        () -> Duration.ofNanos(System.nanoTime() - started),
                        cluster::plane,
                        new NftDriver(new Commands(List.of()), settings.dataDir()));
        var http =
                new HttpDoor(
                        board,
                        () -> hung(board),
                        () -> answers.metrics(probes, settings.enrolment()));
        http.listen(settings.metricsPort());
        var status =
                LineServer.open(
                        settings.socket(),
                        LineServer.Answers.of(line -> answer(line, answers, http, cluster)));
        return new Node(lock, fabric, status, http, cluster, kernel, board, names);
    }

    private static NodeCore core(NodeSettings settings, Identity identity) {
        var defaults = settings.defaults(identity.grant().roles());
        var reconcile = settings.reconcile();
        return new NodeCore(
                new StandingPlan(identity.subject(), defaults)::next,
                reconcile.interval(),
                reconcile.backoff());
    }

    /** What is answered to a line on the node's socket. */
    static String answer(String line, NodeStatus status, HttpDoor http, ClusterStarter cluster) {
        if (HttpDoor.isRequest(line)) {
            return http.answer(line);
        }
        var words = List.of(line.strip().split(" +", -1));
        return switch (words.getFirst()) {
            case "GET" -> cluster.ask(line);
            case "status" -> status.json();
            case "metrics" -> http.metrics();
            case "restart-cluster" -> "{\"restarting\":" + cluster.restart() + "}";
            default ->
                    Objects.requireNonNullElse(
                            cluster.inquiry().answer(words),
                            "{\"error\":\"unknown; ask status, checks, convergence, metrics, service NAME, resolve NAME TYPE, queries NUMBER, explain A B, ping A"
                                    + " B COUNT, restart-cluster or GET /v1/openapi.json\"}");
        };
    }

    /** Waits until the fabric plane has ended. */
    public void awaitEnd() {
        fabric.getWhenTerminated().toCompletableFuture().join();
    }

    /** Waits so long at most; whether the fabric plane has ended. */
    public boolean awaitEnd(Duration patience) {
        var ended = fabric.getWhenTerminated().toCompletableFuture().thenApply(_ -> true);
        return ended.completeOnTimeout(false, patience.toMillis(), TimeUnit.MILLISECONDS).join();
    }

    /** Ends once the machine was brought to a plan, or as far as it could be. */
    public CompletionStage<Void> begun() {
        return board.begun();
    }

    /** The parts that hang, so that a new process would serve better, and for how long. */
    public SortedMap<String, Duration> hung() {
        return hung(board);
    }

    private static SortedMap<String, Duration> hung(StatusBoard board) {
        return board.heartbeats().silentFor(PRESSURE.isHigh() ? HUNG_AFTER_BUSY : HUNG_AFTER);
    }

    /** Has its status say which parts are silent for longer. */
    public void sayHung(Duration patience) {
        var silent = board.heartbeats().silentFor(patience);
        if (silent.isEmpty()) {
            board.faults().clear("threads");
        } else {
            board.faults().say("threads", "no sign of life from " + silent.keySet());
        }
    }

    @Override
    public void close() throws IOException {
        status.close();
        http.close();
        kernel.close();
        names.close();
        cluster.close();
        fabric.terminate();
        awaitEnd();
        lock.close();
    }

    /** Makes the actors and what they work with: the one place where adapters are chosen. */
    private record Assembly(
            NodeSettings settings,
            Identity identity,
            StatusBoard board,
            OperationLedger ledger,
            ReportDesk desk,
            ClusterStarter cluster,
            IkeDaemons daemons,
            KernelMonitor kernel,
            NameKeeper names,
            ProbeCounts probes,
            Alertness alertness)
            implements NodeGuardian.Family {
        @Override
        public Behavior<FabricActor.Command> fabric(Consumer<NodeInput> core) {
            return FabricActor.create(
                    settings, identity, board, kernel::changes, core, desk::refused);
        }

        @Override
        public Behavior<NodeEffect.Reconcile> machine(Consumer<NodeInput> core) {
            var commands = new Commands(List.of());
            var defaults = settings.defaults(identity.grant().roles());
            var ip =
                    new IpDriver(
                            commands,
                            NodeDefaults.sysctls(),
                            defaults.forwarders(),
                            new ProbeNamespace(commands, settings.probeNamespace()));
            var nft = new NftDriver(commands, settings.dataDir());
            var cni =
                    new CniDriver(
                            settings.cniConfDir(),
                            settings.cniIpamDir(),
                            settings.services().cniBinDir());
            var parts = new ArrayList<Part<?>>();
            parts.add(Part.closing("routes", ip, Plan::ip));
            parts.add(Part.closing("filter", nft, Plan::filter));
            parts.add(
                    Part.opening(
                            "boot-filter",
                            new BootFilterDriver(settings.dataDir()),
                            BootFilter::of));
            parts.add(Part.opening("cni", cni, Plan::cni));
            parts.add(
                    Part.opening(
                            "hosts",
                            new HostRulesDriver(commands, settings.dataDir()),
                            HostRules::of));
            Runnable doubt = () -> core.accept(new NodeInput.MachineDoubted());
            kernel.onChange(doubt);
            kernel.onForeignRule(alertness::raise);
            var relay = daemons.relayBackend();
            parts.add(Part.opening("ipsec", relay, Plan::relay));
            relay.onReturn(doubt);
            var direct = daemons.directBackend();
            if (direct != null) {
                parts.add(Part.opening("ipsec-direct", direct, Plan::direct));
                direct.onReturn(doubt);
            }
            return MachineActor.create(
                    new Reconciler(
                            parts,
                            ledger,
                            board.faults(),
                            board.heartbeats(),
                            InstantSource.system()),
                    board,
                    core);
        }

        @Override
        public Behavior<PathsActor.Command> paths(Consumer<NodeInput> core) {
            return PathsActor.create(
                    new PathKeeper.Parts(
                            daemons.relayBackend(),
                            daemons.directBackend(),
                            new PathRouteDriver(new Commands(List.of())),
                            ledger,
                            board.flights(),
                            identity.grant().isConnector() ? core.andThen(brake()) : core,
                            probers(Use.PATH, alertness),
                            probers(
                                    Use.CONNECTOR,
                                    new Alertness(
                                            () -> System.nanoTime() / 1_000_000, () -> false)),
                            IkeKnocker::new,
                            reflected ->
                                    new HostTraversal(
                                            settings.stunPort(), reflected, board.faults()),
                            InstantSource.system()),
                    board,
                    PRESSURE::isHigh);
        }

        private PathKeeper.Probers probers(Use use, Alertness pace) {
            return (source, tos, answered) ->
                    new FpingProber(
                            new Commands(List.of()),
                            source,
                            tos,
                            use,
                            probes.counting(Use.PATH, answered::accept),
                            pace);
        }

        @Override
        public Behavior<HealthActor.Command> health(Consumer<NodeInput> core) {
            var host = new Commands(List.of());
            return HealthActor.create(
                    new HealthActor.Parts(
                            host,
                            new ProbeNamespace(host, settings.probeNamespace()).inside(),
                            (where, source, near, listener) ->
                                    new FpingProber(
                                            where,
                                            source,
                                            0,
                                            near ? Use.NEAR : Use.HEALTH,
                                            probes.counting(Use.HEALTH, listener),
                                            near
                                                    ? new Alertness(
                                                            () -> System.nanoTime() / 1_000_000,
                                                            () -> false)
                                                    : alertness),
                            IkeKnocker::new,
                            kernel::onForeignRule,
                            this::onUnanswered,
                            alertness::raise,
                            PRESSURE::isHigh,
                            core.andThen(new ReturningPeers(cluster::reconnect)),
                            board));
        }

        @Override
        public Behavior<ServicesActor.Command> services(Consumer<NodeInput> core) {
            return ServiceShell.of(settings, kernel, ledger, board, core, names);
        }

        private static Consumer<NodeInput> brake() {
            var brake = new FloodBrake(new Commands(List.of()));
            return input -> {
                if (input instanceof NodeInput.PathsSeen(var plan, var observed, _)) {
                    brake.look(() -> observed.relayChildren(plan), System.nanoTime() / 1_000_000);
                }
            };
        }

        private void onUnanswered(Runnable listener) {
            var unanswered = new Unanswered(new Commands(List.of()));
            unanswered.onSign(listener);
            kernel.onUsedUp(Unanswered.NAME, unanswered::heard);
            kernel.onChange(unanswered::watch);
            unanswered.watch();
        }

        @Override
        public Behavior<ReportsActor.Command> reports() {
            return desk.behavior(settings, identity, board, cluster.reports());
        }

        @Override
        public ChangeTimes changes() {
            return board.changes();
        }

        @Override
        public void unplanned(@Nullable RuntimeException why) {
            faults().ofPlan(why);
        }

        @Override
        public void overlapping(SortedMap<Cidr, Cidr> prefixes) {
            faults().ofUnderlay(prefixes);
        }

        private OwnFaults faults() {
            return new OwnFaults(board.faults());
        }

        @Override
        public void decided(View view, Plan plan) {
            faults().ofAddress(view, plan);
            board.leave(new StatusBoard.Decided(view, plan));
        }

        @Override
        public void report(List<Report> reports) {
            desk.offer(reports);
        }

        @Override
        public void cluster(View view, ActorRef<NodeGuardian.Message> guardian) {
            cluster.update(view, guardian);
        }
    }
}
