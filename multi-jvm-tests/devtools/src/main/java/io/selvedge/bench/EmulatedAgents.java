// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.LabException;
import io.selvedge.lab.Netns;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Report;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Scope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.MonotonicClock;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplica;
import io.selvedge.replication.node.ReplicaEffect;
import io.selvedge.replication.node.ReplicaInput;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.report.Outbox;
import io.selvedge.report.OutboxSettings;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the gossip and the reports of many edges on one thread, as kubemark does for kubelets. Each
 * edge has a real {@link RecordReplica} and {@link Outbox}, and sockets at its fabric address. It
 * has no disk, no drivers and no Akka cluster member, and reaches only the connector.
 */
final class EmulatedAgents implements AutoCloseable {
    private final List<Agent> agents = new ArrayList<>();
    private final Selector selector = Selector.open();
    private final RandomGenerator random = new SplittableRandom(1);
    private final RecordVerifier verifier = new RecordVerifier();

    /** Many edges receive the same record, which is verified only once. */
    private final Map<Bytes, Boolean> verified = new HashMap<>();

    private final NodeIdentity connector;
    private final NodeSettings settings;
    private final FutureTask<Void> loop = new FutureTask<>(this::run);
    private volatile boolean closed;
    private volatile boolean reportsDue;
    private volatile int served;

    private record Agent(
            RecordSigner signer,
            RecordReplica replica,
            Outbox outbox,
            DatagramChannel gossip,
            DatagramChannel reports) {}

    /** Starts the edges with the records that an enrollment would give them. */
    EmulatedAgents(
            Path connectorFiles,
            EmulatedTunnels tunnels,
            List<SyntheticNodes.PrivateKeys> keys,
            EmulatedTunnels.StoredRecords stored)
            throws IOException {
        connector = NodeIdentity.load(connectorFiles.resolve("enrollment"));
        settings = NodeSettings.load(connectorFiles.resolve("node.conf"));
        var byScope = stored.records().stream().collect(Collectors.groupingBy(SignedRecord::scope));
        for (var key : keys) {
            var node = Objects.requireNonNull(stored.view().writerOf(key.record().recordKey()));
            var address = EmulatedTunnels.grantOf(key, stored.view()).fabricAddress();
            var host = tunnels.sites().get(agents.size() / EmulatedSite.EDGES).host();
            var signer = new RecordSigner(key.record().privateKey(), key.record().recordKey());
            var replica =
                    new RecordReplica(
                            new RecordReplica.Identity(node, signer, connector.root()),
                            new IndexedRecordSet(),
                            new RecordVersion(1, 0),
                            this::verify,
                            GossipSettings.DEFAULT);
            var enrollment =
                    Stream.of(
                                    new Scope.Fabric(),
                                    new Scope.OfNode(node),
                                    new Scope.OfNode(connector.subject()))
                            .flatMap(scope -> byScope.getOrDefault(scope, List.of()).stream())
                            .toList();
            replica.start(enrollment, Instant.now(), random);
            var outbox =
                    Outbox.of(
                            List.of(),
                            false,
                            Instant.now(),
                            random.nextLong(),
                            OutboxSettings.DEFAULT.with(1 << 20, GossipRateLimitTier.EDGE));
            var agent =
                    new Agent(
                            signer,
                            replica,
                            outbox,
                            open(host, address, settings.controlPort()),
                            open(host, address, settings.gatewayPort()));
            agent.gossip().register(selector, SelectionKey.OP_READ, agent);
            agent.reports().register(selector, SelectionKey.OP_READ, agent);
            replica.on(
                    new ReplicaInput.UnderlayChanged(List.of(IpAddress.parse("192.168.77.2"))),
                    Instant.now(),
                    random);
            replica.on(
                    new ReplicaInput.ReachablePeersChanged(
                            new TreeSet<>(Set.of(connector.subject()))),
                    Instant.now(),
                    random);
            agents.add(agent);
        }
        Thread.ofPlatform().daemon().name("emulated-agents").start(loop);
    }

    private static DatagramChannel open(Netns host, IpAddress address, int port)
            throws IOException {
        var channel =
                host.inside(() ->
                        DatagramChannel.open(StandardProtocolFamily.INET)
                                .bind(new InetSocketAddress(address.toInetAddress(), port)));
        channel.configureBlocking(false);
        return channel;
    }

    private boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature) {
        return verified.computeIfAbsent(signature, _ -> verifier.verify(key, bytes, signature));
    }

    /** Makes each edge report that its tunnel was lost and established again. */
    void reportOutage() {
        reportsDue = true;
        Await.require(
                Duration.ofMinutes(1),
                "the emulated edges did not queue their reports",
                () -> !reportsDue);
    }

    /**
     * Returns the number of edges whose records are in sync and whose reports are all acknowledged.
     */
    int served() {
        if (loop.isDone()) {
            throw new LabException("the emulated edges have failed", loop.exceptionNow());
        }
        return served;
    }

    private @Nullable Void run() throws IOException {
        var buffer = ByteBuffer.allocate(1 << 16);
        long tickNanos = GossipSettings.DEFAULT.tick().toNanos() / agents.size();
        long due = System.nanoTime();
        for (int next = 0; !closed; ) {
            selector.select(Math.max(1, (due - System.nanoTime()) / 1_000_000));
            for (var key : selector.selectedKeys()) {
                var channel = (DatagramChannel) key.channel();
                while (channel.receive(buffer.clear()) != null) {
                    receive(
                            (Agent) key.attachment(),
                            channel,
                            Bytes.of(Arrays.copyOf(buffer.array(), buffer.position())));
                }
            }
            selector.selectedKeys().clear();
            // The ticks of the edges are spread evenly. Those that are overdue by a whole round are
            // skipped.
            due = Math.max(due, System.nanoTime() - tickNanos * agents.size());
            for (long now = System.nanoTime(); due < now; due += tickNanos) {
                gossip(agents.get(next), new ReplicaInput.Tick());
                sendReports(agents.get(next));
                next = (next + 1) % agents.size();
                if (next == 0) {
                    endRound();
                }
            }
        }
        return null;
    }

    private void endRound() {
        boolean reporting = reportsDue;
        for (var agent : reporting ? agents : List.<Agent>of()) {
            agent.outbox()
                    .add(
                            new Report.Tunnel(
                                    connector.subject(),
                                    TunnelStage.LOST,
                                    PathKind.NONE,
                                    ReportCause.of("no path is healthy")),
                            Instant.now());
            agent.outbox()
                    .add(
                            new Report.Tunnel(
                                    connector.subject(),
                                    TunnelStage.ESTABLISHED,
                                    PathKind.DIRECT,
                                    ReportCause.of("the direct path is healthy")),
                            Instant.now());
        }
        served =
                (int)
                        agents.stream()
                                .filter(agent ->
                                        agent.replica().isInSync()
                                                && agent.outbox().status().depth() == 0)
                                .count();
        if (reporting) {
            reportsDue = false;
        }
    }

    private void receive(Agent agent, DatagramChannel channel, Bytes datagram) {
        if (channel.equals(agent.gossip())) {
            gossip(agent, new ReplicaInput.Datagram(connector.grant().fabricAddress(), datagram));
            return;
        }
        try {
            var body = SignedEnvelope.parse(SignedEnvelope.Kind.REPORTS, datagram).open(verifier);
            if (body != null
                    && ReportMessageCodec.decode(body) instanceof ReportMessage.FromGateway reply) {
                agent.outbox().received(reply, MonotonicClock.nowMillis());
                sendReports(agent);
            }
        } catch (MalformedRecordException malformed) {
            throw new LabException("the connector sent a malformed acknowledgement", malformed);
        }
    }

    private void gossip(Agent agent, ReplicaInput input) {
        for (var effect : agent.replica().on(input, Instant.now(), random)) {
            if (effect instanceof ReplicaEffect.Send(var to, var datagram)
                    && to.equals(connector.grant().fabricAddress())) {
                send(agent.gossip(), settings.controlPort(), datagram);
            }
        }
    }

    private void sendReports(Agent agent) {
        agent.outbox().written();
        for (var message : agent.outbox().due(MonotonicClock.nowMillis())) {
            send(
                    agent.reports(),
                    settings.gatewayPort(),
                    SignedEnvelope.sign(
                            SignedEnvelope.Kind.REPORTS,
                            agent.signer(),
                            ReportMessageCodec.encode(message)));
        }
    }

    private void send(DatagramChannel channel, int port, Bytes datagram) {
        try {
            channel.send(
                    ByteBuffer.wrap(datagram.toArray()),
                    new InetSocketAddress(connector.grant().fabricAddress().toInetAddress(), port));
        } catch (IOException noTunnel) {
            // The datagram is lost, as on a real edge.
        }
    }

    @Override
    public void close() throws IOException {
        closed = true;
        Await.require(Duration.ofMinutes(1), "the emulated edges did not stop", loop::isDone);
        selector.close();
        for (var agent : agents) {
            agent.gossip().close();
            agent.reports().close();
        }
    }
}
