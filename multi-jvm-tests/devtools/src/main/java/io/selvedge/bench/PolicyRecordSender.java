// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.PolicyBucket;
import io.selvedge.model.PolicyIndex;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.policy.PolicyPacker;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Replaces the cloud in the policy benchmark. It signs policy records with the authority's key and
 * sends them through the connector's tunnels, so the time at which a record reaches an edge is
 * known. The connector's JVM must not run. Not thread-safe.
 */
final class PolicyRecordSender implements AutoCloseable {
    static final String CONNECTOR = "cloud1";

    /** The size above which records are split over several datagrams. */
    private static final int BATCH_BYTES = 15_000;

    /** The pause between the datagrams of a full load, which stays below the edge's rate limits. */
    private static final Duration LOAD_INTERVAL = Duration.ofMillis(100);

    /** A sequence number above those that the real authority has used. */
    private static final long FIRST_SEQUENCE = 1_000_000;

    private final Lab lab;
    private final Signer authority;
    private final NodeIdentity connector;
    private final DatagramChannel socket;
    private final int controlPort;
    private final PolicyPacker packer = new PolicyPacker();
    private Map<String, PolicyBucket> published = Map.of();
    private long sequence = FIRST_SEQUENCE;

    PolicyRecordSender(Lab lab) throws IOException {
        this.lab = lab;
        this.authority =
                RecordKeyFile.read(
                        file(CONNECTOR, "authority/authority.key"), "the lab has no authority");
        this.connector = NodeIdentity.load(file(CONNECTOR, "enrolment"));
        this.controlPort = NodeSettings.load(file(CONNECTOR, "node.conf")).controlPort();
        this.socket =
                lab.netns(CONNECTOR).inside(() -> DatagramChannel.open().bind(at(CONNECTOR, 0)));
    }

    /** Sends the whole snapshot and the pods of the connector and the edges to those edges. */
    void load(PolicyIntent intent, List<String> edges) throws IOException {
        var records = new ArrayList<Bytes>();
        var nodes = new ArrayList<>(edges);
        nodes.add(CONNECTOR);
        for (var name : nodes) {
            var node = NodeIdentity.load(file(name, "enrolment")).subject();
            var pods = intent.podsByNode().getOrDefault(name, new TreeMap<>());
            for (var part : PolicyPacker.nodePods(pods, PolicyRecordSender::fail)) {
                records.add(sign(part.subject(node), new Scope.OfNode(node), part));
            }
        }
        records.addAll(snapshot(intent, true));
        for (var datagram : datagrams(records)) {
            edges.forEach(edge -> send(datagram, edge));
            Await.sleep(LOAD_INTERVAL);
        }
    }

    private static void fail(String problem) {
        throw new LabException(problem);
    }

    /** Signs the records that changed since the last call, and returns a task that sends them. */
    Runnable prepareChange(PolicyIntent intent, String edge) {
        var datagrams = datagrams(snapshot(intent, false));
        return () -> datagrams.forEach(datagram -> send(datagram, edge));
    }

    private List<Bytes> snapshot(PolicyIntent intent, boolean includeUnchanged) {
        var cluster = connector.subject().cluster();
        var packed = packer.pack(intent, Set.of(SyntheticPolicies.CLOUD_NODE));
        var records = new ArrayList<Bytes>();
        for (var bucket : packed.buckets().values()) {
            if (includeUnchanged || !bucket.equals(published.get(bucket.name()))) {
                records.add(sign(bucket.subject(cluster), bucket.scope(), bucket));
            }
        }
        published = packed.buckets();
        var index = packed.index().at(Instant.now().getEpochSecond());
        records.add(sign(PolicyIndex.subject(cluster), PolicyIndex.SCOPE, index));
        return records;
    }

    private Bytes sign(Subject subject, Scope scope, Payload payload) {
        return authority.sign(subject, scope, new RecordVersion(1, ++sequence), payload).bytes();
    }

    private List<Bytes> datagrams(List<Bytes> records) {
        var batches = new ArrayList<List<Bytes>>();
        int size = 0;
        for (var record : records) {
            if (batches.isEmpty() || size + record.size() > BATCH_BYTES) {
                batches.add(new ArrayList<>());
                size = 0;
            }
            batches.getLast().add(record);
            size += record.size();
        }
        return batches.stream()
                .map(batch ->
                        SignedDatagram.sign(connector.signer(), new GossipMessage.Push(batch)))
                .toList();
    }

    private void send(Bytes datagram, String edge) {
        try {
            socket.send(ByteBuffer.wrap(datagram.toArray()), at(edge, controlPort));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private InetSocketAddress at(String node, int port) {
        return new InetSocketAddress(lab.fabric().member(node).fabricAddress(), port);
    }

    private Path file(String node, String name) {
        return lab.files().resolve("nodes", node, name);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
