// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Bytes;
import io.selvedge.model.ExportedService;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.RecordCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A benchmark process that uses the key and the tunnel of a member's connector to flood a connector
 * of another cluster with gossip, until the process is killed.
 */
final class ClusterFloodGenerator {
    /** The number of Services that an {@link Kind#EXPORTS} flood changes in turn. */
    private static final int SERVICES = 1_000;

    /**
     * The new exports per second, which is as many datagrams as the receiver accepts. A faster
     * flood repeats them, because signing more would only take CPU time from the other nodes.
     */
    private static final long EXPORT_RATE =
            FloodLimits.CLUSTER_GOSSIP_BYTES.tokens() / SignedDatagram.COST_MIN;

    /** The kinds of gossip with which a remote connector can be flooded. */
    enum Kind {
        /** Datagrams with an invalid signature, the only garbage that must be verified. */
        GARBAGE,
        /** Signed queries, which request all admissions. */
        QUERIES,
        /** Valid exports, each of which changes the endpoint of a Service. */
        EXPORTS
    }

    /** Produces random signatures for a real key. */
    private record Forger(RecordPublicKey key) implements Signer {
        @Override
        public Bytes sign(Bytes bytes) {
            var signature = new byte[RecordCodec.SIGNATURE_SIZE];
            // Ed25519 rejects an invalid point or a large scalar early, so use the key as the point
            // and leave the top byte of the scalar zero.
            ThreadLocalRandom.current().nextBytes(signature);
            ByteBuffer.wrap(signature)
                    .put(key.bytes().toArray())
                    .put(signature.length - 1, (byte) 0);
            return Bytes.of(signature);
        }
    }

    private ClusterFloodGenerator() {}

    /**
     * Starts a flood. The arguments are the connector's configuration file, the kind, the number of
     * datagrams per second, and the control addresses of the sender and of the receiver.
     */
    public static void main(String[] arguments) throws IOException {
        var settings = NodeSettings.load(Path.of(arguments[0]));
        var self = NodeIdentity.load(settings.enrollment());
        var kind = Kind.valueOf(arguments[1]);
        int rate = Integer.parseInt(arguments[2]);
        var socket = DatagramChannel.open().bind(new InetSocketAddress(arguments[3], 0));
        var to = new InetSocketAddress(arguments[4], settings.controlPort());
        var signed = new BoundedCache<Long, Bytes>(FloodGenerator.DISTINCT_MESSAGES);
        FloodGenerator.run(
                sent -> {
                    long number =
                            kind == Kind.EXPORTS
                                    ? sent * Math.min(rate, EXPORT_RATE) / rate
                                    : sent % FloodGenerator.DISTINCT_MESSAGES;
                    var datagram = signed.get(number, _ -> datagram(self, kind, (int) number));
                    try {
                        socket.send(ByteBuffer.wrap(datagram.toArray()), to);
                    } catch (NoRouteToHostException noTunnel) {
                        // The flood can crowd out the probes, and the tunnel is then replaced.
                        System.err.println("the flooder has no tunnel; retrying in a second");
                        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
                    }
                },
                rate);
    }

    private static Bytes datagram(NodeIdentity self, Kind kind, int number) {
        var version = new RecordVersion(FloodGenerator.EPOCH, 1L + number);
        var hash = FloodGenerator.hash(GossipMessage.HASH_SIZE, number);
        var query =
                new GossipMessage.Listing(
                        new Scope.ClusterSet(),
                        null,
                        null,
                        List.of(new GossipMessage.ListedRecord(hash, version, hash)));
        return switch (kind) {
            case GARBAGE -> SignedDatagram.sign(new Forger(self.signer().key()), query);
            case QUERIES -> SignedDatagram.sign(self.signer(), query);
            case EXPORTS ->
                    SignedDatagram.sign(
                            self.signer(),
                            new GossipMessage.Push(List.of(export(self, number, version))));
        };
    }

    private static Bytes export(NodeIdentity self, int number, RecordVersion version) {
        var cluster = self.subject().cluster();
        var address = self.grant().podCidrs().first().address(2L + number / SERVICES % 200);
        var export =
                ExportedService.of(
                        ServiceSpec.tombstone("default", "flood" + number % SERVICES),
                        List.of(new ServiceSpec.Pod(null, "pod", address, null)));
        return self.signer()
                .sign(
                        ExportedService.subject(cluster, export.spec().id()),
                        new Scope.OfExports(cluster),
                        version,
                        export)
                .bytes();
    }
}
