// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.policy.PolicyRecordPacker;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Replaces the cloud in the policy benchmark. It signs policy records with the authority's key and
 * sends them through the connector's tunnels, so the time at which a record reaches an edge is
 * known. The connector's JVM must not run. Not thread-safe.
 */
final class FakePolicyPublisher implements AutoCloseable {
  static final String CONNECTOR = "cloud1";

  /** The size above which records are split over several datagrams. */
  private static final int BATCH_BYTES = 15_000;

  /**
   * The rate at which datagrams are sent. It is 60% of the rate above which an edge drops gossip,
   * which the changes would otherwise reach because each includes the snapshot's index.
   */
  private static final int BYTES_PER_SECOND = 100_000;

  /** The shortest pause before a change, in which the edge finishes its previous work. */
  private static final Duration MIN_PAUSE = Duration.ofMillis(40);

  /** A sequence number above those that the real authority has used. */
  private static final long FIRST_SEQUENCE = 1_000_000;

  private final Lab lab;
  private final Signer authority;
  private final NodeIdentity connector;
  private final DatagramChannel socket;
  private final int controlPort;
  private final PolicyRecordPacker packer = new PolicyRecordPacker();
  private final Map<String, NodeIdentity> identities = new HashMap<>();
  private final Map<String, Map<String, PodIdentity>> publishedPods = new HashMap<>();
  private final Map<String, PolicySnapshotIndex> indexes = new HashMap<>();
  private Map<String, PolicySnapshotBucket> published = Map.of();
  private long sequence = FIRST_SEQUENCE;

  FakePolicyPublisher(Lab lab) throws IOException {
    this.lab = lab;
    this.authority =
        RecordSigningKeyFile.read(
            file(CONNECTOR, "authority/authority.key"), "the lab has no authority");
    this.connector = NodeIdentity.load(file(CONNECTOR, "enrollment"));
    this.controlPort = NodeSettings.load(file(CONNECTOR, "node.conf")).controlPort();
    for (var node : lab.topology().nodeNames()) {
      identities.put(node, NodeIdentity.load(file(node, "enrollment")));
    }
    this.socket = lab.netns(CONNECTOR).inside(() -> DatagramChannel.open().bind(at(CONNECTOR, 0)));
  }

  /** Sends the whole snapshot and the pods of the connector and the edges to those edges. */
  void load(PolicyIntent intent, List<String> edges) {
    published = Map.of();
    publishedPods.clear();
    var records = new ArrayList<>(changedPods(intent, CONNECTOR));
    edges.forEach(edge -> records.addAll(changedPods(intent, edge)));
    records.addAll(changedSnapshot(intent));
    for (var edge : edges) {
      for (var datagram : datagrams(records, edge)) {
        pauseFor(List.of(datagram));
        send(datagram, edge);
      }
    }
  }

  private static void fail(String problem) {
    throw new LabException(problem);
  }

  /**
   * Signs the records that changed since the last call, waits until the edge's rate limit has room
   * for them, and returns a task that sends them.
   */
  Runnable prepareChange(PolicyIntent intent, String edge) {
    var records = new ArrayList<>(changedSnapshot(intent));
    records.addAll(changedPods(intent, edge));
    var datagrams = datagrams(records, edge);
    pauseFor(datagrams);
    return () -> datagrams.forEach(datagram -> send(datagram, edge));
  }

  private static void pauseFor(List<Bytes> datagrams) {
    long bytes = datagrams.stream().mapToLong(each -> GossipDatagram.cost(each.size())).sum();
    long nanos = Math.max(MIN_PAUSE.toNanos(), bytes * 1_000_000_000 / BYTES_PER_SECOND);
    long end = System.nanoTime() + nanos;
    while (end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  private List<Bytes> changedPods(PolicyIntent intent, String name) {
    var pods = intent.podsByNode().getOrDefault(name, new TreeMap<>());
    if (Objects.equals(publishedPods.put(name, pods), pods)) {
      return List.of();
    }
    var node = Objects.requireNonNull(identities.get(name)).subject();
    return PolicyRecordPacker.nodePods(pods, FakePolicyPublisher::fail).stream()
        .map(part -> sign(part.subject(node), new ReplicationScope.OfNode(node), part))
        .toList();
  }

  private List<Bytes> changedSnapshot(PolicyIntent intent) {
    var cluster = connector.subject().cluster();
    var packed = packer.pack(intent, Set.of(SyntheticPolicies.CLOUD_NODE));
    var records = new ArrayList<Bytes>();
    for (var bucket : packed.buckets().values()) {
      if (!bucket.equals(published.get(bucket.name()))) {
        records.add(sign(bucket.subject(cluster), bucket.scope(), bucket));
      }
    }
    for (var index : packed.indexes().reversed().values()) {
      if (!index.equals(indexes.put(index.namespace(), index))) {
        records.add(
            sign(index.subject(cluster), index.scope(), index.at(Instant.now().getEpochSecond())));
      }
    }
    published = packed.buckets();
    return records;
  }

  private Bytes sign(RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    return authority.sign(subject, scope, new RecordVersion(1, ++sequence), payload).bytes();
  }

  private List<Bytes> datagrams(List<Bytes> records, String edge) {
    var key = Objects.requireNonNull(identities.get(edge)).signer().key();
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
        .map(batch -> GossipDatagram.seal(connector.signer(), key, new GossipMessage.Push(batch)))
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
