// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cds;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.PostStop;
import akka.actor.typed.PreRestart;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import com.fasterxml.jackson.jr.ob.JSON;
import com.typesafe.config.ConfigFactory;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.resolve.ResolveSettings;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.zone.ZoneSettings;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.icmp.EchoFormat;
import io.selvedge.driver.icmp.SocketPinger;
import io.selvedge.driver.ip.KernelMonitor;
import io.selvedge.jvici.ViciClient;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.ClusterComponent;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.ClusterTimings;
import io.selvedge.membership.EdgeSerializerConfig;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.node.Node;
import io.selvedge.node.NodeAuthority;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.Planner;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.node.ReplicaInput;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * A hidden command that the build runs to create the JVM's class data sharing (CDS) archive. It
 * starts two nodes on loopback addresses, loads the classes that a node needs later, and exits.
 * Nodes then map the archive instead of loading these classes from jars.
 */
@Command(
        name = "cds-train",
        hidden = true,
        description =
                "Load the classes for the JVM's class data sharing (CDS) archive. Used by"
                        + " the build.",
        footer = "  selvedge cds-train --folder keys")
public final class CdsTrainingCommand implements Callable<Integer> {
    /**
     * The loopback address of the cloud node in the training run. The certificates generated for
     * the run must be issued for this address and for {@link #EDGE}.
     */
    public static final IpAddress CLOUD = IpAddress.parse("127.0.78.1");

    public static final IpAddress EDGE = IpAddress.parse("127.0.78.2");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Option(
            names = "--folder",
            required = true,
            paramLabel = "DIR",
            description =
                    "Directory with the keys and certificates that were generated for the"
                            + " training run.")
    private Path directory = Path.of("");

    private final SecureRandom random = new SecureRandom();
    private final Instant now = Instant.now();

    @Override
    public Integer call() throws IOException {
        int port = freePort();
        var started = Instant.now();
        var config = EdgeSerializerConfig.of(ConfigFactory.load("fabric"));
        var fabric = ActorSystem.create(Behaviors.<Void>empty(), "fabric", config);
        var clusterSettings = clusterSettings(CLOUD, port, ClusterSettings.CLOUD, Role.CLOUD);
        var granted = new CompletableFuture<Boolean>();
        var provider = NodeAuthority.Provider.find().orElse(null);
        try (var authority =
                        provider == null
                                ? null
                                : provider.openForTraining(
                                        directory.resolve("authority"),
                                        clusterSettings,
                                        () -> granted.complete(true));
                var cloud =
                        start(
                                clusterSettings,
                                authority == null ? ClusterComponent.NONE : authority.component());
                var edge =
                        start(
                                clusterSettings(EDGE, port, "site", Role.EDGE),
                                ClusterComponent.NONE);
                var _ = new KernelMonitor(Set.of())) {
            awaitClusterUp(cloud);
            awaitClusterUp(edge);
            if (authority != null) {
                granted.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
                authority.answer("GET /v1/status");
            }
            // Preload these classes, because a real node loads most of them within its first
            // minute.
            ClassPreloader.loadJarsOf(
                    Node.class, CommandRunner.class, View.class, ViciClient.class, DnsServer.class);
            resolve(port);
            var _ =
                    new SocketPinger(new CommandRunner(List.of()))
                            .responders(
                                    EchoFormat.of(null, 0),
                                    List.of(IpAddress.parse("127.0.0.1")),
                                    1,
                                    100);
            exerciseReplication();
            exerciseActors(fabric);
            System.out.printf(
                    "training run finished after %d ms%n",
                    Duration.between(started, Instant.now()).toMillis());
        } finally {
            fabric.terminate();
        }
        return 0;
    }

    private ClusterSettings clusterSettings(
            IpAddress address, int port, String dataCenter, Role role) throws IOException {
        var stores = TlsStores.in(directory.resolve(role.toString()));
        var roles = new TreeSet<>(List.of(role));
        return new ClusterSettings(address, port, dataCenter, roles, stores);
    }

    private static AkkaClusterManager start(
            ClusterSettings clusterSettings, ClusterComponent component) {
        var cluster =
                AkkaClusterManager.start(
                        clusterSettings, ClusterTimings.defaults(), () -> true, component);
        cluster.update(List.of(CLOUD));
        return cluster;
    }

    private static void awaitClusterUp(AkkaClusterManager cluster) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (cluster.members().stream().filter(member -> member.status().equals("Up")).count()
                < 2) {
            if (System.nanoTime() > deadline) {
                throw new IOException(
                        "timed out waiting for the two loopback nodes to form an Akka cluster");
            }
            // Poll, because cluster membership offers no signal to wait for.
            LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
        }
    }

    /**
     * Exercises the code for signing, parsing and gossiping records and for JSON, without any
     * peers.
     */
    private void exerciseReplication() throws IOException {
        var keys = RecordKeyPair.generate(random);
        var self = new Subject("train", "edge");
        var signer = new RecordSigner(keys.privateKey(), keys.recordKey());
        var endpoint = new Payload.Endpoint(List.of(), 500, "userspace", 1);
        var record = signer.sign(self, new Scope.Fabric(), new RecordVersion(0, 1), endpoint);
        var node =
                new RecordReplica(
                        new RecordReplica.Identity(self, signer, keys.recordKey()),
                        new RecordSet(),
                        new RecordVersion(1, 0),
                        new RecordVerifier(),
                        GossipSettings.DEFAULT);
        node.start(List.of(record), now, random);
        node.on(new ReplicaInput.Tick(), now, random);
        JSON.std.mapFrom(JSON.std.asString(Map.of("nodes", List.of(self.uid()))));
    }

    /**
     * Starts a DNS server and sends it one query that it answers locally and one that fails
     * upstream.
     */
    private void resolve(int port) throws IOException {
        var self = new Subject("train", "edge");
        var view = View.of(List.of(), RecordKeyPair.generate(random).recordKey());
        var facts =
                new ServiceDnsSnapshot(
                        TrustedServices.NONE,
                        view,
                        Planner.plan(
                                self,
                                view,
                                new HostNetworkSettings(
                                        "", "", "", "", 0, 0, 0, 0, false, false, List.of())),
                        Map.of());
        var at = new InetSocketAddress(EDGE.toInetAddress(), port + 1);
        var zones = new ZoneSettings(DomainName.parse("cluster.local"), 0, List.of(CLOUD));
        var resolveSettings =
                new ResolveSettings(
                        zones,
                        Map.of(
                                DomainName.ROOT,
                                List.of(new InetSocketAddress(CLOUD.toInetAddress(), port))),
                        Duration.ZERO,
                        false,
                        0,
                        0);
        var listens = new CompletableFuture<DnsServer.Status>();
        try (var server =
                        new DnsServer(
                                new DnsServer.Settings(
                                        resolveSettings,
                                        Path.of("/"),
                                        directory.resolve("resolv.conf"),
                                        true,
                                        TIMEOUT),
                                facts,
                                (_, condition) -> listens.complete(condition));
                var socket = new DatagramSocket(new InetSocketAddress(CLOUD.toInetAddress(), 0))) {
            server.serve(facts, Set.of(new DnsServer.ListenEndpoint(at, false)));
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            for (var name :
                    listens.join().bindErrors().isEmpty()
                            ? List.of(zones.domain(), DomainName.ROOT)
                            : List.<DomainName>of()) {
                var query =
                        DnsQuery.write(
                                1,
                                new DnsQuery.Request(
                                        new DnsQuestion(name, DnsType.A), false, false),
                                true);
                socket.send(new DatagramPacket(query, query.length, at));
                socket.receive(new DatagramPacket(query, query.length));
            }
        }
    }

    /**
     * Exercises the code that the node agent's actors use: supervision with backoff, timers, child
     * processes and virtual threads.
     */
    private static void exerciseActors(ActorSystem<?> fabric) throws IOException {
        var done = new CompletableFuture<String>();
        var restart =
                SupervisorStrategy.restartWithBackoff(
                        Duration.ofMillis(1), Duration.ofMillis(10), 0.2);
        var part =
                Behaviors.<String>setup(context ->
                        Behaviors.withTimers(timers -> new TrainingActor(context, timers, done)));
        fabric.systemActorOf(
                Behaviors.supervise(part).onFailure(restart),
                "part",
                DispatcherSelector.fromConfig("selvedge.blocking"));
        done.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    private static final class TrainingActor extends AbstractBehavior<String> {
        private final CompletableFuture<String> done;

        TrainingActor(
                ActorContext<String> context,
                TimerScheduler<String> timers,
                CompletableFuture<String> done) {
            super(context);
            this.done = done;
            timers.startTimerWithFixedDelay("act", Duration.ofMillis(1));
        }

        @Override
        public Receive<String> createReceive() {
            return newReceiveBuilder()
                    .onMessage(String.class, _ -> onTick())
                    .onSignal(PreRestart.class, _ -> this)
                    .onSignal(PostStop.class, _ -> this)
                    .build();
        }

        private Behavior<String> onTick() throws IOException, InterruptedException {
            try (var output =
                    new ProcessBuilder("echo").start().inputReader(StandardCharsets.UTF_8)) {
                var line = Objects.requireNonNull(output.readLine());
                Thread.ofVirtual().name("waits").start(() -> done.complete(line)).join();
            }
            return Behaviors.stopped();
        }
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.78.1"))) {
            return socket.getLocalPort();
        }
    }
}
