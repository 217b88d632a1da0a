// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.model.Hlc;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Report;
import io.selvedge.model.Scope;
import io.selvedge.model.TimestampedReport;
import io.selvedge.model.Version;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.Envelope;
import io.selvedge.replication.record.Sha256;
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

/** A node with a valid key that says one kind of message, each time another, until it is killed. */
final class Flooder {
    /** More than a node remembers to have proven, and than it hears of one in a minute. */
    private static final int DIFFERENT = 2_400;

    /** Above all that the node, or a former flood, has used. */
    @SuppressWarnings("TimeInStaticInitializer") // a process is one flood
    private static final long EPOCH = Instant.now().getEpochSecond();

    private static final int REPORTS = 32;
    private static final Scope FABRIC = new Scope.Fabric();

    /** Which part of a connector reads a message. */
    enum Plane {
        FABRIC,
        CLUSTER,
        TUNNELS
    }

    /** What a connector reads, plane by plane. */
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
        KNOCK,
        INIT,
        REKEY,
        ECHO,
        TUNNEL;

        Plane plane() {
            return compareTo(STUN) >= 0
                    ? Plane.TUNNELS
                    : compareTo(HANDSHAKE) >= 0 ? Plane.CLUSTER : Plane.FABRIC;
        }

        /** Those of its plane, itself among them. */
        List<Kind> siblings() {
            return Stream.of(values()).filter(each -> each.plane() == plane()).toList();
        }
    }

    /** Sends one message. */
    @FunctionalInterface
    interface Sender {
        void send(long number) throws IOException;
    }

    private Flooder() {}

    /** Takes the node's settings, a kind, and how many a second; prints a line when it begins. */
    public static void main(String[] arguments) throws IOException {

        var settings = NodeSettings.load(Path.of(arguments[0]));
        var self = Identity.load(settings.enrolment());
        var kind = Kind.valueOf(arguments[1]);
        int rate = Integer.parseInt(arguments[2]);
        long pause = TimeUnit.SECONDS.toNanos(1) / rate;
        var sender =
                switch (kind.plane()) {
                    case FABRIC -> datagrams(settings, self, kind);
                    case CLUSTER ->
                            new ClusterFlooder(settings, self.grant(), connector(self)).of(kind);
                    case TUNNELS -> new TunnelFlooder(settings, connector(self)).of(kind, rate);
                };
        System.out.println(kind);
        long start = System.nanoTime();
        for (long sent = 0; !Thread.interrupted(); sent++) {
            LockSupport.parkNanos(start + sent * pause - System.nanoTime());
            sender.send(sent);
        }
    }

    private static Sender datagrams(NodeSettings settings, Identity self, Kind kind)
            throws IOException {
        var all =
                IntStream.rangeClosed(1, DIFFERENT)
                        .mapToObj(i -> datagram(self, kind, i).toArray())
                        .toList();
        var to =
                at(
                        connector(self),
                        kind == Kind.BATCH || kind == Kind.HELLO
                                ? settings.gatewayPort()
                                : settings.controlPort());
        var socket = DatagramChannel.open().bind(at(self.grant(), 0));
        return number -> socket.send(ByteBuffer.wrap(all.get((int) (number % DIFFERENT))), to);
    }

    private static Bytes datagram(Identity self, Kind kind, int number) {
        var brief = hash(GossipMessage.SHORT_SIZE, number);
        var hash = hash(GossipMessage.HASH_SIZE, number);
        var version = new Version(EPOCH, number);
        Function<GossipMessage, Bytes> gossip =
                message -> SignedDatagram.seal(self.signer(), message);
        Function<ReportMessage, Bytes> report =
                message ->
                        Envelope.seal(
                                Envelope.Kind.REPORTS,
                                self.signer(),
                                ReportMessageCodec.encode(message));
        return switch (kind) {
            case SUMMARY -> gossip.apply(new GossipMessage.Summary(brief, brief, brief));
            case AGREED -> gossip.apply(new GossipMessage.Agreed(brief));
            case INTERESTS ->
                    gossip.apply(new GossipMessage.Interests(true, brief, null, null, Bytes.EMPTY));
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
                                    List.of(new GossipMessage.Held(hash, version, hash))));
            case PUSH -> gossip.apply(new GossipMessage.Push(List.of(endpoint(self, version))));
            case PULL ->
                    gossip.apply(
                            new GossipMessage.Pull(
                                    FABRIC,
                                    List.of(Sha256.of(self.records().getFirst().slot()), hash)));
            case DETOUR -> gossip.apply(new GossipMessage.Detour());
            case BATCH -> report.apply(batch(number));
            case HELLO -> report.apply(new ReportMessage.Hello(number, 0));
            default -> throw new IllegalArgumentException(kind + " is not of the fabric plane");
        };
    }

    private static Bytes endpoint(Identity self, Version version) {
        var says =
                new Payload.Endpoint(List.of(IpAddress.parse("192.168.0.2")), 500, "userspace", 1);
        return self.signer()
                .sign(self.subject(), new Scope.OfNode(self.subject()), version, says)
                .bytes();
    }

    private static Bytes hash(int size, int number) {
        return Bytes.of(ByteBuffer.allocate(size).putInt(number).array());
    }

    private static NodeGrant connector(Identity self) {
        return self.records().stream()
                .flatMap(record -> record.statement().stream())
                .flatMap(said ->
                        said.payload() instanceof NodeGrant grant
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
     * Full, and news to the journal whichever were lost before it: until the flood begins to repeat
     * itself.
     */
    private static ReportMessage batch(int number) {
        long first = (long) number * REPORTS;
        var report =
                new TimestampedReport(
                        Instant.now(),
                        Hlc.ZERO,
                        new Report.Gap(Report.Gap.Why.NO_ROOM, 1, Hlc.ZERO));
        return new ReportMessage.Batch(EPOCH, first, first, Collections.nCopies(REPORTS, report));
    }
}
