// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.authority.files.RecordSigningKeyFile;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.store.FileRecordStore;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.wire.GossipMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Controls the real edge node that the service and DNS benchmarks measure. The benchmark replaces
 * the cloud: it signs service records with the authority's key and sends them to the edge through
 * the connector's tunnel. The latency of a change is measured from the moment when the update is
 * sent.
 */
final class EdgeUnderTest implements AutoCloseable {
  private static final String EDGE = "edge1";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SETTLE_TIME = Duration.ofSeconds(75);

  /**
   * The pause after each update, which prevents the node's per-sender rate limit from dropping
   * updates.
   */
  private static final Duration SEND_INTERVAL = Duration.ofMillis(25);

  /** The period during which the node must use less than 10% of a CPU to count as idle. */
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(3);

  private final Lab lab;
  private final Signer authority;
  private final NodeIdentity connector;
  private final RecordPublicKey edgeKey;
  private final NodeSettings settings;
  private final DatagramChannel socket;
  private final NftCommitCounter commits;
  private final String cluster;
  private long sequence;
  private int storedServices;
  private int changes;
  private int lastChanged;

  EdgeUnderTest(Lab lab) throws IOException {
    this.lab = lab;
    var nodes = lab.files().resolve("nodes");
    this.authority =
        RecordSigningKeyFile.read(
            nodes.resolve("cloud1/authority/authority.key"), "the lab has no authority");
    this.connector = NodeIdentity.load(nodes.resolve("cloud1/enrollment"));
    this.edgeKey = NodeIdentity.load(nodes.resolve(EDGE, "enrollment")).signer().key();
    this.cluster = connector.subject().cluster();
    this.settings = NodeSettings.load(nodes.resolve(EDGE, "node.conf"));
    this.socket =
        lab.netns("cloud1")
            .inside(() ->
                DatagramChannel.open()
                    .bind(at("cloud1", 0))
                    .connect(at(EDGE, settings.controlPort())));
    this.commits = NftCommitCounter.in(lab.netns(EDGE));
  }

  private InetSocketAddress at(String node, int port) {
    return new InetSocketAddress(lab.fabric().member(node).fabricAddress(), port);
  }

  NetnsProcesses processes() {
    return NetnsProcesses.of(lab.netns(EDGE));
  }

  EdgeUnderTest stop() {
    lab.process(EDGE).kill();
    lab.netns(EDGE).runOrThrow("nft", "delete table " + NftTableName.SERVICES.fullName());
    return this;
  }

  /**
   * Writes the missing service records directly to the edge's record store, as if the edge had
   * received them by gossip.
   */
  EdgeUnderTest preload(SyntheticServices services) throws IOException {
    try (var file =
        FileRecordStore.open(
            settings.dataDir().resolve("records"), new SecureRandom(), new RecordVerifier())) {
      file.append(
          IntStream.range(storedServices, services.size())
              .mapToObj(service -> sign(SyntheticServices.spec(cluster, service, 0)))
              .toList());
    }
    storedServices = services.size();
    return this;
  }

  /**
   * Starts the edge, waits until it is idle, and returns the seconds that it took to install its
   * service rules.
   */
  double start() {
    double seconds = commits.untilServing(lab.process(EDGE)::start);
    await(() -> lab.status(EDGE) != null);
    Await.sleep(Duration.ofSeconds(10)); // Give the edge time to detect that its peers are down.
    awaitIdle();
    return seconds;
  }

  double settledRss() {
    Await.sleep(SETTLE_TIME);
    var jvm = processes().jvm();
    return ServiceBenchmark.median(
        DoubleStream.generate(
                () -> {
                  Await.sleep(Duration.ofSeconds(1));
                  return (double) jvm.bytes("VmRSS");
                })
            .limit(15));
  }

  /**
   * Deletes the edge's nftables service table and returns the seconds until the edge has restored
   * it.
   */
  double reload() {
    var netns = lab.netns(EDGE);
    var request = "delete table " + NftTableName.SERVICES.fullName();
    double seconds = commits.untilServing(() -> netns.runOrThrow("nft", request));
    awaitIdle();
    return seconds;
  }

  /**
   * Waits until the edge's CPU usage is below 10%. Otherwise follow-up work, such as rechecking the
   * nftables service table, would be included in the next measurement.
   */
  private void awaitIdle() {
    await(() -> {
      var before = processes().cpuTime();
      Await.sleep(IDLE_PERIOD);
      return processes().cpuTime().minus(before).compareTo(IDLE_PERIOD.dividedBy(10)) < 0;
    });
  }

  /** Changes the address of one pod and returns the seconds until the change is in the kernel. */
  double change(SyntheticServices services) {
    lastChanged = changes * 7_919 % services.size();
    return sendUpdate(SyntheticServices.spec(cluster, lastChanged, ++changes));
  }

  double sendUpdate(ServiceSpec spec) {
    var datagram =
        GossipDatagram.seal(
            connector.signer(), edgeKey, new GossipMessage.Push(List.of(sign(spec).bytes())));
    double seconds =
        commits.untilNext(() -> {
          try {
            socket.write(ByteBuffer.wrap(datagram.toArray()));
          } catch (IOException failed) {
            throw new UncheckedIOException(failed);
          }
        });
    LockSupport.parkNanos(SEND_INTERVAL.toNanos());
    return seconds;
  }

  /**
   * Verifies that the kernel has all service endpoints and the latest change.
   *
   * @throws LabException if either is missing
   */
  void verifyKernelState() {
    var serviceMap =
        lab.netns(EDGE)
            .runOrThrow("nft", "list map " + NftTableName.SERVICES.fullName() + " to_tcp4");
    if (serviceMap.split(" \\. 8080", -1).length <= storedServices * SyntheticServices.PODS
        || !Pattern.compile(
                SyntheticServices.clusterIp(lastChanged)
                    + " . 80 . \\d+ : "
                    + SyntheticServices.address(lastChanged, 0, changes)
                    + " ")
            .matcher(serviceMap)
            .find()) {
      throw new LabException(
          "the measurement is invalid: the nftables service map lacks endpoints"
              + " or the latest change");
    }
  }

  private SignedRecord sign(ServiceSpec spec) {
    return authority.sign(
        ServiceRecordSplitter.subject(cluster, spec.id()),
        ReplicationScope.OfService.of(spec.id()),
        new RecordVersion(1, ++sequence),
        spec);
  }

  private static void await(BooleanSupplier condition) {
    Await.require(TIMEOUT, EDGE + " did not become ready and idle before the timeout", condition);
  }

  @Override
  public void close() throws IOException {
    commits.close();
    socket.close();
  }
}
