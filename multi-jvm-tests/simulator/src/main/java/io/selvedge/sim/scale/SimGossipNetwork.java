// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates gossip among the nodes of a topology in virtual time, over a network with delay and
 * loss. The run is determined by the seed. Every node starts with all records that it subscribes
 * to, but with no knowledge of its neighbors' state.
 *
 * <p>Messages are passed as objects, and their encoded size is counted as traffic.
 */
final class SimGossipNetwork {
  private static final int TICK_MILLIS = Math.toIntExact(GossipSettings.DEFAULT.tick().toMillis());

  /** The maximum random delay of a gossip tick, so that nodes do not stay synchronized. */
  private static final int TICK_JITTER_MILLIS = 20;

  private static final int LAN_MILLIS = 1;
  private static final int WAN_MIN_MILLIS = 20;
  private static final int WAN_MAX_MILLIS = 80;

  /** The number of ticks between two LAN announcements of a node, as in production. */
  private static final int ANNOUNCE_TICKS = 20;

  private final ScaleTopology topology;
  private final SimRecordGenerator corpus;
  private final SplittableRandom random;
  private final TimerWheel timers = new TimerWheel();
  private final Map<RecordSubjectId, Integer> numbers = new HashMap<>();
  private final boolean shared;
  private final @Nullable SimulatedNode[] nodes;
  private final TrafficCounters wan;
  private final TrafficCounters lan;
  private final Map<Bytes, RecordPropagationTracker> tracked = new HashMap<>();
  private final double loss;
  private boolean cut;
  private Instant now = Instant.EPOCH;

  /** The gossip state of one simulated node, and its latest LAN announcement. */
  private static final class SimulatedNode {
    final GossipStateMachine gossip;
    final ReplicationSubscriptions subscriptions;
    GossipMessage.Push announcement;
    int ticks;
    boolean neighboursChanged = true;

    SimulatedNode(
        GossipStateMachine gossip,
        ReplicationSubscriptions subscriptions,
        GossipMessage.Push announcement,
        int ticks) {
      this.gossip = gossip;
      this.subscriptions = subscriptions;
      this.announcement = announcement;
      this.ticks = ticks;
    }
  }

  /** Creates a simulation of all nodes of the topology, in which the nodes share record objects. */
  SimGossipNetwork(ScaleTopology topology, SimRecordGenerator corpus) {
    this(topology, corpus, IntStream.range(0, topology.nodes()).boxed().toList(), true);
  }

  /**
   * Creates a simulation of some nodes of the topology.
   *
   * @param shared whether nodes share record and message objects; if false, each node decodes its
   *     own copies, as on separate hosts
   */
  SimGossipNetwork(
      ScaleTopology topology, SimRecordGenerator corpus, List<Integer> present, boolean shared) {
    var settings = topology.settings();
    this.topology = topology;
    this.corpus = corpus;
    this.shared = shared;
    this.loss = settings.loss();
    this.random = new SplittableRandom(settings.seed());
    this.wan = new TrafficCounters(topology.nodes());
    this.lan = new TrafficCounters(topology.nodes());
    this.nodes = new SimulatedNode[topology.nodes()];
    for (int node : present) {
      numbers.put(topology.subject(node), node);
      nodes[node] = createNode(node);
      on(node, new GossipStateMachine.QuotasChanged(corpus::quota));
      on(node, new GossipStateMachine.SubscriptionsChanged(node(node).subscriptions));
      timers.tick(1 + random.nextInt(TICK_MILLIS), node);
    }
  }

  private SimulatedNode createNode(int node) {
    var subscriptions = topology.subscriptions(node);
    var records = new IndexedRecordSet(this::body);
    corpus.within(subscriptions).forEach(record -> records.merge(copyUnlessShared(record)));
    records.evictBodies();
    var writer = Set.of(corpus.key(node));
    var gossip =
        new GossipStateMachine(
            writer, records, FakeRecordSignatures::verify, GossipSettings.DEFAULT);
    var announcement = push(corpus.announcement(node, corpus.endpoint(node, 1)));
    int ticks = random.nextInt(ANNOUNCE_TICKS);
    return new SimulatedNode(gossip, subscriptions, announcement, ticks);
  }

  /**
   * Returns the record with the given hash, as if it were read from a node's disk, or null if it is
   * unknown.
   */
  private @Nullable SignedRecord body(Bytes hash) {
    var record = corpus.read(hash);
    return record == null ? null : copyUnlessShared(record);
  }

  private SignedRecord copyUnlessShared(SignedRecord record) {
    return shared ? record : FakeRecordSignatures.copy(record);
  }

  long now() {
    return timers.now();
  }

  /** Returns the counters for unicast gossip traffic between neighbors. */
  TrafficCounters wan() {
    return wan;
  }

  /** Returns the counters for LAN multicast traffic. */
  TrafficCounters lan() {
    return lan;
  }

  IndexedRecordSet records(int node) {
    return node(node).gossip.records();
  }

  /**
   * Advances virtual time by the given number of milliseconds, and calls {@code everySecond} at
   * each full virtual second.
   */
  void run(long millis, LongConsumer everySecond) {
    long end = now() + millis;
    while (now() < end) {
      var bucket = timers.next();
      now = Instant.ofEpochMilli(now());
      for (int index = 0; index < bucket.count(); index++) {
        dispatch(bucket, index);
      }
      if (now() % 1_000 == 0) {
        everySecond.accept(now() / 1_000);
      }
    }
  }

  /**
   * Changes the underlay addresses of an edge and starts tracking the propagation of the change.
   */
  RecordPropagationTracker changeEndpoint(int edge, long version) {
    var endpoint = corpus.endpoint(edge, version);
    var propagation = track(endpoint, topology.subscribersOf(edge));
    node(edge).announcement = push(corpus.announcement(edge, endpoint));
    on(edge, new GossipStateMachine.RecordsPublished(List.of(endpoint)));
    announce(edge);
    return propagation;
  }

  /**
   * Makes the authority, which runs on the connector, revoke a key, and starts tracking the
   * propagation of the revocation.
   */
  RecordPropagationTracker revoke() {
    var allNodes = IntStream.range(0, topology.nodes()).boxed().toList();
    var revocation = corpus.revocation();
    var propagation = track(revocation, allNodes);
    on(ScaleTopology.CONNECTOR, new GossipStateMachine.RecordsPublished(List.of(revocation)));
    return propagation;
  }

  /**
   * Partitions the network, so that no datagram passes between odd-numbered and even-numbered
   * sites.
   */
  void cut() {
    cut = true;
    refreshNeighbours();
  }

  void endPartition() {
    cut = false;
    refreshNeighbours();
  }

  /**
   * Returns whether replication has converged, which means that every node stores the same records
   * as the connector in each scope (group of records) to which it subscribes.
   */
  boolean isConverged() {
    var reference = new HashMap<ReplicationScope, Bytes>();
    var all = records(ScaleTopology.CONNECTOR);
    all.scopes().forEach(scope -> reference.put(scope, all.digest(scope)));
    for (int node = 0; node < topology.nodes(); node++) {
      var stored = records(node);
      var subscribed = node(node).subscriptions;
      for (var scope : subscribed.all() ? all.scopes() : subscribed.scopes()) {
        var expected = reference.getOrDefault(scope, IndexedRecordSet.EMPTY_DIGEST);
        if (!stored.digest(scope).equals(expected)) {
          return false;
        }
      }
    }
    return true;
  }

  private void dispatch(TimerWheel.Bucket bucket, int index) {
    int from = bucket.from(index);
    int to = bucket.to(index);
    var message = bucket.message(index);
    if (message == null) {
      tick(to);
    } else if (!isCut(from, to)) {
      (bucket.size(index) < 0 ? lan : wan).received(to, Math.abs(bucket.size(index)));
      on(to, new GossipStateMachine.MessageReceived(topology.subject(from), message));
    }
  }

  private void tick(int number) {
    var node = node(number);
    if (node.neighboursChanged) {
      node.neighboursChanged = false;
      on(
          number,
          new GossipStateMachine.NeighboursChanged(
              topology.siteName(number), topology.nearness(number).rateClass(), reachable(number)));
    }
    on(number, new GossipStateMachine.Tick());
    if (++node.ticks % ANNOUNCE_TICKS == 0) {
      announce(number);
    }
    timers.tick(now() + TICK_MILLIS + random.nextInt(TICK_JITTER_MILLIS), number);
  }

  private SortedMap<RecordSubjectId, NeighbourInfo> reachable(int node) {
    var reachable = new TreeMap<RecordSubjectId, NeighbourInfo>();
    for (int other : topology.neighbours(node)) {
      if (isPresent(other) && !isCut(node, other)) {
        reachable.put(topology.subject(other), topology.nearness(other));
      }
    }
    return reachable;
  }

  private void on(int node, GossipStateMachine.Input input) {
    for (var effect : node(node).gossip.on(input, now, random)) {
      switch (effect) {
        case GossipStateMachine.Send(var to, var message) -> send(node, number(to), message);
        case GossipStateMachine.RecordsStored(var records) -> stored(node, records);
        case GossipStateMachine.RecordsDropped _,
            GossipStateMachine.CorruptionDetected _,
            GossipStateMachine.InputRejected _,
            GossipStateMachine.OwnVersionConflict _ -> {}
      }
    }
  }

  /** Handles records that a node has stored. Disk writes never fail in the scale simulation. */
  private void stored(int node, Collection<SignedRecord> records) {
    for (var record : records) {
      corpus.index(record);
      var propagation = tracked.get(record.hash());
      if (propagation != null) {
        propagation.onStored(node, now());
      }
    }
    records(node).evictBodies();
  }

  private void send(int from, int to, GossipMessage message) {
    int size = GossipCodec.size(message);
    wan.sent(from, size);
    if (random.nextDouble() >= loss) {
      boolean sameSite = topology.site(from) == topology.site(to);
      int delay = sameSite ? LAN_MILLIS : random.nextInt(WAN_MIN_MILLIS, WAN_MAX_MILLIS + 1);
      timers.arrival(now() + delay, from, to, size, shared ? message : copy(message));
    }
  }

  private void announce(int node) {
    var announcement = node(node).announcement;
    int size = GossipCodec.size(announcement);
    if (topology.settings().naive() || topology.siteNeighbours(node).isEmpty()) {
      return;
    }
    lan.sent(node, size);
    for (int neighbour : topology.siteNeighbours(node)) {
      if (isPresent(neighbour) && random.nextDouble() >= loss) {
        timers.arrival(now() + LAN_MILLIS, node, neighbour, -size, announcement);
      }
    }
  }

  private RecordPropagationTracker track(SignedRecord record, Collection<Integer> subscribers) {
    var propagation = new RecordPropagationTracker(now(), subscribers);
    tracked.put(record.hash(), propagation);
    return propagation;
  }

  private boolean isCut(int a, int b) {
    return cut && (topology.site(a) & 1) != (topology.site(b) & 1);
  }

  private void refreshNeighbours() {
    for (var node : nodes) {
      if (node != null) {
        node.neighboursChanged = true;
      }
    }
  }

  private boolean isPresent(int node) {
    return nodes[node] != null;
  }

  private SimulatedNode node(int node) {
    return Objects.requireNonNull(nodes[node]);
  }

  private int number(RecordSubjectId subject) {
    var number = numbers.get(subject);
    if (number == null) {
      throw new IllegalStateException(subject + " is not a node of the simulated fabric");
    }
    return number;
  }

  private static GossipMessage copy(GossipMessage message) {
    try {
      return GossipCodec.decode(GossipCodec.encode(message));
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static GossipMessage.Push push(Collection<SignedRecord> records) {
    return new GossipMessage.Push(records.stream().map(SignedRecord::bytes).toList());
  }
}
