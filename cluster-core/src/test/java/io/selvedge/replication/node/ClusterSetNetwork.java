// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import io.selvedge.model.Bytes;
import io.selvedge.model.ExportedService;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.testing.TestCluster;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real replicas of several clusters, each with a connector and an edge, in virtual time.
 * Two connectors can reach each other only while both plan a tunnel to the other.
 */
final class ClusterSetNetwork {
  static final TestCluster HOST = TestCluster.BEIJING;

  private static final RecordVerifier REAL = new RecordVerifier();
  private static final Map<List<Object>, Boolean> VERIFIED = new ConcurrentHashMap<>();

  private final List<Host> hosts = new ArrayList<>();
  private final ArrayDeque<Runnable> inFlight = new ArrayDeque<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private final GossipSettings settings;
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private double loss;

  /** One node, with its disk. */
  final class Host {
    final TestCluster cluster;
    final int number;
    final Set<SignedRecord> everStored = new HashSet<>();
    final Map<Bytes, SignedRecord> disk = new HashMap<>();
    RecordVersion reserved = new RecordVersion(1, 0);
    TrustedServiceExports exports = TrustedServiceExports.NONE;
    TrustedClusterSetView planned = TrustedClusterSetView.NONE;
    @Nullable IpAddress controlAddress;
    RecordReplicationStateMachine replica;
    boolean down;

    /** Whether the node has its tunnels, but runs no replica, so that a test can send for it. */
    boolean isHostile;

    int signatureChecks;

    Host(TestCluster cluster, int number) {
      this.cluster = cluster;
      this.number = number;
      this.replica = restore();
    }

    private RecordReplicationStateMachine restore() {
      var stored = new IndexedRecordSet(disk::get);
      disk.values().forEach(stored::merge);
      var self =
          new RecordReplicationStateMachine.Identity(
              cluster.subject(number), cluster.signer(number), cluster.root().key());
      return new RecordReplicationStateMachine(self, stored, reserved, this::verify, settings);
    }

    private boolean verify(RecordPublicKey key, Bytes bytes, Bytes signature) {
      signatureChecks++;
      return VERIFIED.computeIfAbsent(
          List.of(key, bytes, signature), _ -> REAL.verify(key, bytes, signature));
    }

    /** Starts the node again from its disk and the given enrollment records. */
    void restart(List<SignedRecord> enrollment) {
      replica = restore();
      controlAddress = null;
      exports = TrustedServiceExports.NONE;
      perform(replica.start(enrollment, now, random));
      on(
          new ReplicationInputEvent.ReachablePeersChanged(
              new TreeSet<>(Set.of(cluster.subject(1 - number)))));
    }

    List<ReplicationEffect> on(ReplicationInputEvent input) {
      var effects =
          down || isHostile ? List.<ReplicationEffect>of() : replica.on(input, now, random);
      perform(effects);
      replica.evictBodies();
      return effects;
    }

    void publish(SignedRecord... records) {
      on(new ReplicationInputEvent.RecordsPublished(List.of(records)));
    }

    List<ReplicationEffect> export(ServiceSpec... services) {
      return on(new ReplicationInputEvent.ExportsChanged(trusted(services)));
    }

    /** Returns the names of the Services that this node trusts to be exported by a cluster. */
    List<String> imports(TestCluster from) {
      return exports.of(from.name(), "cloud1").names().sorted().toList();
    }

    TrustedClusterSetView clusterSet() {
      return replica.view().clusterSet();
    }

    /** Returns the names of the stored scopes that span clusters. */
    List<String> sharedScopes() {
      return replica.records().scopes().stream()
          .filter(ReplicationScope::spansClusters)
          .map(ReplicationScope::toString)
          .toList();
    }

    private void perform(List<ReplicationEffect> effects) {
      for (var effect : effects) {
        switch (effect) {
          case ReplicationEffect.ReserveVersions(var upTo) -> reserved = upTo;
          case ReplicationEffect.Store(var records) -> {
            everStored.addAll(records);
            records.forEach(record -> disk.put(record.hash(), record));
          }
          case ReplicationEffect.Delete(var records) -> {
            var slots = records.stream().map(SignedRecord::slotHash).collect(Collectors.toSet());
            disk.values().removeIf(record -> slots.contains(record.slotHash()));
          }
          case ReplicationEffect.ViewUpdated(var view) -> planned = view.clusterSet();
          case ReplicationEffect.ExportsUpdated(var updated) -> exports = updated;
          case ReplicationEffect.BindControlAddress(var address) -> controlAddress = address;
          case ReplicationEffect.Send(_, var bytes) ->
              transmit(
                  host(cluster, 1 - number),
                  new ReplicationInputEvent.Datagram(fabricAddress(number), bytes));
          case ReplicationEffect.SendToRemoteCluster(var to, var bytes) -> sendRemote(to, bytes);
          default -> {}
        }
      }
    }

    private void sendRemote(IpAddress to, Bytes bytes) {
      for (var other : hosts) {
        if (controlAddress != null && to.equals(other.controlAddress) && hasTunnel(this, other)) {
          transmit(other, new ReplicationInputEvent.RemoteClusterDatagram(controlAddress, bytes));
        }
      }
    }
  }

  ClusterSetNetwork(GossipSettings settings) {
    this.settings = settings;
  }

  /** Starts the connector and the edge of a cluster, which enroll with the given records. */
  void add(TestCluster cluster, List<SignedRecord> enrollment) {
    var added = List.of(new Host(cluster, 0), new Host(cluster, 1));
    hosts.addAll(added);
    added.forEach(host -> host.restart(enrollment));
  }

  /** Starts a cluster, and gives it and the host the records that a join provides. */
  void join(TestCluster cluster, String... communities) {
    var prefix = cluster.equals(HOST) ? "" : HOST.name() + "/";
    add(
        cluster,
        cluster.localRecords(
            HOST, Stream.of(communities).map(name -> prefix + name).toArray(String[]::new)));
    var admission = HOST.admit(cluster.admission(communities), 1);
    var profile = cluster.sign(cluster.authority(), cluster.profile(), 1);
    connector(HOST).publish(profile, admission);
    connector(cluster)
        .publish(
            profile,
            admission,
            HOST.admit(HOST.admission(), 0),
            HOST.sign(HOST.authority(), HOST.profile(), 1));
  }

  Host connector(TestCluster cluster) {
    return host(cluster, 0);
  }

  Host edge(TestCluster cluster) {
    return host(cluster, 1);
  }

  List<Host> hosts() {
    return hosts;
  }

  private Host host(TestCluster cluster, int number) {
    return hosts.stream()
        .filter(each -> each.cluster.equals(cluster) && each.number == number)
        .findFirst()
        .orElseThrow();
  }

  void setLoss(double probability) {
    loss = probability;
  }

  /** Runs all nodes for a number of ticks. */
  void run(int ticks) {
    for (int tick = 0; tick < ticks; tick++) {
      deliver();
      now = now.plus(settings.tick());
      for (var host : hosts) {
        var reachable =
            hosts.stream()
                .filter(other -> hasTunnel(host, other))
                .map(other -> controlAddress(other.cluster));
        host.on(
            new ReplicationInputEvent.RemoteConnectorsChanged(
                reachable.collect(Collectors.toSet())));
      }
      hosts.forEach(host -> host.on(new ReplicationInputEvent.Tick()));
    }
    deliver();
  }

  /** Delivers a message that a connector has signed, but that its replica would never send. */
  List<ReplicationEffect> inject(TestCluster from, TestCluster to, GossipMessage message) {
    return connector(to)
        .on(
            new ReplicationInputEvent.RemoteClusterDatagram(
                controlAddress(from),
                GossipDatagram.seal(from.signer(0), to.signer(0).key(), message)));
  }

  static IpAddress controlAddress(TestCluster cluster) {
    return cluster.admission().controlAddress(cluster.profile().connectors().getFirst());
  }

  static IpAddress fabricAddress(int node) {
    return IpAddress.parse("100.71.0." + (10 + node));
  }

  /** Returns an export of the Service {@code namespace/name} with one endpoint. */
  static ServiceSpec service(String namespace, String name, IpAddress endpoint) {
    return ExportedService.of(
            ServiceSpec.tombstone(namespace, name),
            List.of(new ServiceSpec.Pod(null, name, endpoint, ServiceSpec.PodAttributes.DEFAULT)))
        .spec();
  }

  static ServiceSpec service(TestCluster cluster, String name) {
    return service("shop", name, cluster.pods(0).address(5));
  }

  private void deliver() {
    while (!inFlight.isEmpty()) {
      inFlight.remove().run();
    }
  }

  private void transmit(Host to, ReplicationInputEvent datagram) {
    if (random.nextDouble() >= loss) {
      inFlight.add(() -> to.on(datagram));
    }
  }

  private static boolean hasTunnel(Host one, Host other) {
    return plansTunnel(one, other) && plansTunnel(other, one);
  }

  private static boolean plansTunnel(Host from, Host to) {
    var remote = from.planned.clusters().get(to.cluster.name());
    return from.number == 0
        && !from.down
        && remote != null
        && remote.profile() != null
        && from.planned.arePeers(from.cluster.name(), to.cluster.name());
  }

  private static TrustedServices trusted(ServiceSpec... services) {
    var builder = TrustedServices.NONE.toBuilder();
    Stream.of(services).forEach(service -> builder.put(service.id(), service));
    return builder.build();
  }
}
