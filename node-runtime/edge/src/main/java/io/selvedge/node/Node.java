// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.selvedge.disk.FolderLock;
import io.selvedge.driver.Commands;
import io.selvedge.driver.Pressure;
import io.selvedge.driver.cni.CniDriver;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.driver.ip.PodEcho;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.nft.BootFilterDriver;
import io.selvedge.driver.nft.Drops;
import io.selvedge.driver.nft.NftDriver;
import io.selvedge.membership.EdgeSerializerConfig;
import io.selvedge.membership.Mailboxes;
import io.selvedge.node.core.NodeCore;
import io.selvedge.node.core.NodeInput;
import io.selvedge.node.diagnostics.FlightRecordWriter;
import io.selvedge.node.diagnostics.NodeStatus;
import io.selvedge.node.dns.DnsController;
import io.selvedge.node.install.DataFormat;
import io.selvedge.node.install.FormerSysctls;
import io.selvedge.node.metrics.MetricsServer;
import io.selvedge.node.paths.ProbeCounts;
import io.selvedge.node.paths.ProbeRate;
import io.selvedge.node.reconcile.FileWatch;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.Backlog;
import io.selvedge.node.status.OperationLedger;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.SteadyClock;
import io.selvedge.node.uplinks.UplinkController;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * A running node: the node agent's actors, the drivers and the status socket.
 * <p>The Akka cluster member, which includes the authority on cloud nodes, runs in a separate actor system and may fail without affecting the agent. Closing a node does not delete any tunnel: the IKE daemons and the kernel state are left unchanged.
 */
public final class Node implements LivenessCheck, AutoCloseable {
    static final Pressure PRESSURE = new Pressure();

    /**
     * The time without a heartbeat after which a component is considered hung.
     */
    private static final Duration HUNG_AFTER = Duration.ofMinutes(1);

    /**
     * The longer hang timeout for an overloaded host, on which a restarted process would wait for the CPU as well.
     */
    private static final Duration HUNG_AFTER_BUSY = Duration.ofMinutes(5);

    private final FolderLock lock;
    private final ActorSystem<NodeGuardian.Message> fabric;
    private final LineServer status;
    private final MetricsServer http;
    private final ClusterStarter cluster;
    private final KernelMonitor kernel;
    private final FileWatch files;
    private final StatusRegistry board;
    private final DnsController names;

    private Node(
            FolderLock lock,
            ActorSystem<NodeGuardian.Message> fabric,
            LineServer status,
            MetricsServer http,
            ClusterStarter cluster,
            KernelMonitor kernel,
            FileWatch files,
            StatusRegistry board,
            DnsController names) {
        this.names = names;
        this.lock = lock;
        this.fabric = fabric;
        this.status = status;
        this.http = http;
        this.cluster = cluster;
        this.kernel = kernel;
        this.files = files;
        this.board = board;
    }

    /**
     * Starts a node and returns without waiting for it to become healthy.
     * @throws IllegalArgumentException if a setting or the enrollment is invalid; the message describes the fix
     */
    public static Node start(NodeSettings settings) throws IOException {
        // Start Akka in parallel: it takes as long as everything else here and depends on none of
        // it.
        var guardian = new CompletableFuture<Behavior<NodeGuardian.Message>>();
        var board = new StatusRegistry();
        var mailboxes =
                new Mailboxes(
                        actor -> board.heartbeats().giveUp(actor + " (its mailbox was full)"));
        board.watch("mailboxes", () -> new Backlog(mailboxes.waiting(), mailboxes.shed()));
        var fabric =
                CompletableFuture.supplyAsync(
                        () ->
                                ActorSystem.create(
                                        Behaviors.<NodeGuardian.Message>setup(_ -> guardian.join()),
                                        "fabric",
                                        mailboxes.setup(
                                                EdgeSerializerConfig.of(
                                                        ConfigFactory.load("fabric")))),
                        task -> Thread.ofPlatform().name("fabric-start").start(task));
        try {
            return start(
                    settings,
                    board,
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
            StatusRegistry board,
            Function<Behavior<NodeGuardian.Message>, ActorSystem<NodeGuardian.Message>> system)
            throws IOException {
        var identity = Identity.load(settings.enrolment());
        Files.createDirectories(
                settings.dataDir(),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        DataFormat.require(settings.dataDir());
        var lock = FolderLock.take(settings.dataDir());
        new FormerSysctls(settings.dataDir()).remember(settings.cniBridge());
        var desk = new ReportWiring();
        board.faults().tell(desk::fault);
        var ledger = new OperationLedger(desk::operation);
        var host = new Commands(List.of());
        var pods = new PodEcho(host, new ProbeNamespace(host, settings.probeNamespace()));
        var cluster = new ClusterStarter(settings, identity, board, PRESSURE::isHigh, pods::send);
        if (!identity.grant()
                .isConnector()) { // a connector would duplicate the flight records of thousands of
                                  // edge nodes
            var flights =
                    new FlightRecordWriter(
                            identity.grant().name(),
                            settings.dataDir(),
                            board.flights(),
                            peer -> cluster.inquiry().flight(peer),
                            Duration.ofSeconds(10));
            board.flights().onFailure(flights::failed);
        }
        var probes = new ProbeCounts();
        var kernel = new KernelMonitor(new Commands(List.of()), settings.ownDevices());
        var names = new DnsController(settings.names(), settings.dataDir(), board);
        var daemons = IkeDaemons.of(settings, identity, why -> desk.healed("ipsec", why));
        daemons.watch(kernel);
        var uplinks =
                identity.grant().isEdge()
                        ? new UplinkController(settings, kernel::changes, board)
                        : null;
        var family =
                new NodeWiring(
                        settings,
                        identity,
                        board,
                        ledger,
                        desk,
                        cluster,
                        daemons,
                        uplinks,
                        kernel,
                        names,
                        probes,
                        new ProbeRate(SteadyClock::nowMillis, PRESSURE::isHigh));
        long started = System.nanoTime();
        var core = core(settings, identity);
        if (uplinks != null) {
            var _ = core.on(new NodeInput.Steered(uplinks.next()));
        }
        var fabric = system.apply(NodeGuardian.create(core, family));
        board.watchDrops(Drops::total);
        var answers =
                new NodeStatus(
                        identity.grant().name(),
                        board,
                        ledger,
                        () -> Duration.ofNanos(System.nanoTime() - started),
                        cluster::plane,
                        daemons.relay()::esp,
                        new NftDriver(new Commands(List.of()), settings.dataDir()));
        var http =
                new MetricsServer(
                        board,
                        () -> hung(board),
                        () -> answers.metrics(probes, settings.enrolment()));
        http.listen(settings.metricsPort());
        var status =
                LineServer.open(
                        settings.socket(),
                        LineServer.Answers.of(line -> answer(line, answers, http, cluster)));
        var files = watchFiles(settings, fabric);
        return new Node(lock, fabric, status, http, cluster, kernel, files, board, names);
    }

    /**
     * Watches the files that the plan writes, and the whole CNI configuration directory, and triggers a drift check when they change.
     */
    private static FileWatch watchFiles(
            NodeSettings settings, ActorSystem<NodeGuardian.Message> fabric) {
        return new FileWatch(
                List.of(
                        settings.cniConfDir(),
                        settings.cniConfDir().resolve(CniDriver.FILE),
                        settings.dataDir().resolve(BootFilterDriver.FILE)),
                Duration.ofSeconds(2),
                () -> fabric.tell(new NodeGuardian.Happened(new NodeInput.MachineDoubted())));
    }

    private static NodeCore core(NodeSettings settings, Identity identity) {
        var defaults = settings.defaults(identity.grant().roles());
        var reconcile = settings.reconcile();
        return new NodeCore(
                new IncrementalPlanner(identity.subject(), defaults)::next,
                reconcile.interval(),
                reconcile.backoff());
    }

    /**
     * Returns the response to one request line on the node's socket.
     */
    static String answer(
            String line, NodeStatus status, MetricsServer http, ClusterStarter cluster) {
        if (MetricsServer.isRequest(line)) {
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
                            "{\"error\":\"unknown request; expected one of: status," + " checks, convergence, metrics, service NAME, resolve" + " NAME TYPE, queries NUMBER, explain A B, ping A B" + " COUNT, restart-cluster, GET /v1/openapi.json\"}");
        };
    }

    /**
     * Blocks until the node agent's actor system has terminated.
     */
    public void awaitEnd() {
        fabric.getWhenTerminated().toCompletableFuture().join();
    }

    /**
     * Blocks until the node agent's actor system has terminated or the timeout has elapsed, and returns whether it has terminated.
     */
    public boolean awaitEnd(Duration patience) throws InterruptedException {
        try {
            fabric.getWhenTerminated()
                    .toCompletableFuture()
                    .get(patience.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException runs) {
            return false;
        } catch (ExecutionException failed) {
            throw new IllegalStateException("the node agent's actor system failed", failed.getCause());
        }
    }

    @Override
    public CompletionStage<Void> begun() {
        return board.begun();
    }

    @Override
    public SortedMap<String, Duration> hung() {
        return hung(board);
    }

    private static SortedMap<String, Duration> hung(StatusRegistry board) {
        return board.heartbeats().silentFor(PRESSURE.isHigh() ? HUNG_AFTER_BUSY : HUNG_AFTER);
    }

    @Override
    public void sayHung(Duration patience) {
        kernel.look();
        var silent = board.heartbeats().silentFor(patience);
        if (silent.isEmpty()) {
            board.faults().clear("threads");
        } else {
            board.faults().say("threads", "no recent heartbeat from the components " + silent.keySet());
        }
    }

    @Override
    public void close() throws IOException {
        status.close();
        http.close();
        kernel.close();
        files.close();
        names.close();
        cluster.close();
        fabric.terminate();
        awaitEnd();
        lock.close();
    }
}
