// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Report;
import io.selvedge.model.Scope;
import io.selvedge.model.TimestampedReport;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.ReportMessage;
import io.selvedge.wire.ReportMessageCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A benchmark process that uses a valid node key to flood a connector with varying messages of one
 * kind, until the process is killed.
 */
final class FloodGenerator {
    /**
     * The number of distinct messages that a flood cycles through. The number exceeds both the size
     * of the receiver's cache of verified messages and the receiver's per-minute limit for one
     * sender.
     */
    static final int DISTINCT_MESSAGES = 2_400;

    /**
     * The epoch (the most significant part of a record version) for flood messages. It is the
     * current time in seconds, so the messages are newer than any that the node or an earlier flood
     * has sent.
     */
    @SuppressWarnings("TimeInStaticInitializer") // Reading the clock once at class loading is safe,
    // because each process runs only one flood.
    static final long EPOCH = Instant.now().getEpochSecond();

    private static final int REPORTS_PER_BATCH = 32;
    private static final Scope FABRIC = new Scope.Fabric();

    /**
     * The component of a connector that handles a flood message: the node agent ({@code FABRIC}),
     * the Akka cluster, or the tunnel layer.
     */
    enum Component {
        FABRIC,
        CLUSTER,
        TUNNELS
    }

    /**
     * The kinds of message with which a connector can be flooded, grouped by the component that
     * handles them.
     */
    enum Kind {
        SUMMARY,
        AGREED,
        INTERESTS,
        BUCKETS,
        DIGESTS,
        LISTING,
        PUSH,
        PULL,
        DETOUR,
        BATCH,
        HELLO,
        HANDSHAKE,
        QUESTION,
        JOIN,
        STUN,
        IKE_PROBE,
        INIT,
        REKEY,
        ECHO,
        TUNNEL;

        Component component() {
            return compareTo(STUN) >= 0
                    ? Component.TUNNELS
                    : compareTo(HANDSHAKE) >= 0 ? Component.CLUSTER : Component.FABRIC;
        }

        /** Returns all message kinds that the same component handles, including this kind. */
        List<Kind> sameComponent() {
            return Stream.of(values()).filter(each -> each.component() == component()).toList();
        }
    }

    /** Sends one flood message. */
    @FunctionalInterface
    interface Sender {
        void send(long number) throws IOException;
    }

    private FloodGenerator() {}

    /**
     * Starts a flood. The arguments are the node's configuration file, the message kind and the
     * number of messages per second. Prints one line when the flood starts.
     */
    public static void main(String[] arguments) throws IOException {

        var settings = NodeSettings.load(Path.of(arguments[0]));
        var self = NodeIdentity.load(settings.enrollment());
        var kind = Kind.valueOf(arguments[1]);
        int rate = Integer.parseInt(arguments[2]);
        var sender =
                switch (kind.component()) {
                    case FABRIC -> datagrams(settings, self, kind);
                    case CLUSTER ->
                            new AkkaPortFlooder(settings, self.grant(), connector(self)).of(kind);
                    case TUNNELS -> new TunnelFlooder(settings, connector(self)).of(kind, rate);
                };
        run(sender, rate);
    }

    /** Prints one line, and then sends the given number of messages per second. */
    static void run(Sender sender, int rate) throws IOException {
        long intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
        System.out.println("flooding");
        long start = System.nanoTime();
        for (long sent = 0; !Thread.interrupted(); sent++) {
            LockSupport.parkNanos(start + sent * intervalNanos - System.nanoTime());
            sender.send(sent);
        }
    }

    private static Sender datagrams(NodeSettings settings, NodeIdentity self, Kind kind)
            throws IOException {
        var all =
                IntStream.rangeClosed(1, DISTINCT_MESSAGES)
                        .mapToObj(i -> datagram(self, kind, i).toArray())
                        .toList();
        var to =
                at(
                        connector(self),
                        kind == Kind.BATCH || kind == Kind.HELLO
                                ? settings.gatewayPort()
                                : settings.controlPort());
        var socket = DatagramChannel.open().bind(at(self.grant(), 0));
        return number ->
                socket.send(ByteBuffer.wrap(all.get((int) (number % DISTINCT_MESSAGES))), to);
    }

    private static Bytes datagram(NodeIdentity self, Kind kind, int number) {
        var shortHash = hash(GossipMessage.SHORT_SIZE, number);
        var hash = hash(GossipMessage.HASH_SIZE, number);
        var version = new RecordVersion(EPOCH, number);
        Function<GossipMessage, Bytes> gossip =
                message -> SignedDatagram.sign(self.signer(), message);
        Function<ReportMessage, Bytes> report =
                message ->
                        SignedEnvelope.sign(
                                SignedEnvelope.Kind.REPORTS,
                                self.signer(),
                                ReportMessageCodec.encode(message));
        return switch (kind) {
            case SUMMARY ->
                    gossip.apply(new GossipMessage.Summary(shortHash, shortHash, shortHash));
            case AGREED -> gossip.apply(new GossipMessage.Agreed(shortHash));
            case INTERESTS ->
                    gossip.apply(
                            new GossipMessage.Interests(true, shortHash, null, null, Bytes.EMPTY));
            case BUCKETS -> gossip.apply(new GossipMessage.Buckets(null, 1, 0, hash));
            case DIGESTS ->
                    gossip.apply(
                            new GossipMessage.Digests(
                                    null,
                                    null,
                                    List.of(new GossipMessage.ScopeDigest(FABRIC, hash))));
            case LISTING ->
                    gossip.apply(
                            new GossipMessage.Listing(
                                    FABRIC,
                                    null,
                                    null,
                                    List.of(new GossipMessage.ListedRecord(hash, version, hash))));
            case PUSH -> gossip.apply(new GossipMessage.Push(List.of(endpoint(self, version))));
            case PULL ->
                    gossip.apply(
                            new GossipMessage.Pull(
                                    FABRIC,
                                    List.of(Sha256.of(self.records().getFirst().slot()), hash)));
            case DETOUR -> gossip.apply(new GossipMessage.Detour());
            case BATCH -> report.apply(batch(number));
            case HELLO -> report.apply(new ReportMessage.Hello(number, 0));
            default ->
                    throw new IllegalArgumentException(
                            kind + " is not a message kind that the node agent handles");
        };
    }

    private static Bytes endpoint(NodeIdentity self, RecordVersion version) {
        var payload =
                new Payload.Endpoint(List.of(IpAddress.parse("192.168.0.2")), 500, "userspace", 1);
        return self.signer()
                .sign(self.subject(), new Scope.OfNode(self.subject()), version, payload)
                .bytes();
    }

    static Bytes hash(int size, int number) {
        return Bytes.of(ByteBuffer.allocate(size).putInt(number).array());
    }

    private static NodeGrant connector(NodeIdentity self) {
        return self.records().stream()
                .flatMap(record -> record.decode().stream())
                .flatMap(decoded ->
                        decoded.payload() instanceof NodeGrant grant
                                        && grant.isConnector()
                                        && !grant.name().equals(self.grant().name())
                                ? Stream.of(grant)
                                : Stream.empty())
                .findFirst()
                .orElseThrow();
    }

    private static InetSocketAddress at(NodeGrant node, int port) {
        return new InetSocketAddress(node.fabricAddress().toString(), port);
    }

    /**
     * Builds a flood message that contains a full batch of reports. Each batch has its own range of
     * sequence numbers, so the receiver stores it as new data even if earlier batches were lost.
     */
    private static ReportMessage batch(int number) {
        long first = (long) number * REPORTS_PER_BATCH;
        var report =
                new TimestampedReport(
                        Instant.now(),
                        HybridTimestamp.ZERO,
                        new Report.Gap(Report.Gap.LossCause.NO_ROOM, 1, HybridTimestamp.ZERO));
        return new ReportMessage.Batch(
                EPOCH, first, first, Collections.nCopies(REPORTS_PER_BATCH, report));
    }
}
