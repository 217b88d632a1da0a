// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Simulates gossiping nodes on a network that can drop, duplicate and reorder datagrams. Time is
 * simulated, and the seed determines the run. Every datagram is checked against the size limit and
 * the receiver's subscriptions.
 */
final class GossipNetwork {
  private static final Duration TICK = GossipSettings.DEFAULT.tick();

  final List<Node> nodes = new ArrayList<>();
  final List<GossipMessage> sent = new ArrayList<>();
  final List<GossipStateMachine.InputRejected> rejected = new ArrayList<>();

  private final Predicate<SignedRecord> verifier;
  private final Random random;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparing(Event::at).thenComparingLong(Event::number));
  private Instant now = Instant.EPOCH;
  private long number;
  private boolean faulty;
  private double loss;
  private boolean partitioned;

  GossipNetwork(long seed, Predicate<SignedRecord> verifier) {
    this.verifier = verifier;
    random = new Random(seed);
  }

  /** A simulated node and the set of nodes that it can reach. */
  final class Node {
    final RecordSubjectId id;
    final RecordSigner signer;
    final GossipStateMachine gossip;
    final TreeSet<RecordSubjectId> reachable = new TreeSet<>();
    final List<SignedRecord> stored = new ArrayList<>();
    final List<SignedRecord> dropped = new ArrayList<>();
    final List<GossipStateMachine.OwnVersionConflict> ahead = new ArrayList<>();
    private final Map<Bytes, SignedRecord> disk = new HashMap<>();
    ReplicationSubscriptions subscriptions = ReplicationSubscriptions.NONE;
    String site = "plant-a";

    Node(int index) {
      id = new RecordSubjectId("beijing", "n" + index);
      signer = TestKeys.signer(index);
      gossip =
          new GossipStateMachine(
              Set.of(signer.key()),
              new IndexedRecordSet(disk::get),
              verifier,
              GossipSettings.DEFAULT);
      on(new GossipStateMachine.QuotasChanged(_ -> RecordQuota.AUTHORITY));
    }

    void publish(SignedRecord record) {
      on(new GossipStateMachine.RecordsPublished(List.of(record)));
    }

    void subscribe(ReplicationSubscriptions updated) {
      subscriptions = updated;
      on(new GossipStateMachine.SubscriptionsChanged(updated));
    }

    /** Notifies the gossip protocol of the node's current neighbours. */
    void updateNeighbours() {
      var live = new TreeMap<RecordSubjectId, GossipStateMachine.NeighbourInfo>();
      for (var node : nodes) {
        if (reachable.contains(node.id)) {

          live.put(node.id, new GossipStateMachine.NeighbourInfo(node.site, node.rateClass()));
        }
      }
      on(new GossipStateMachine.NeighboursChanged(site, rateClass(), live));
    }

    private GossipRateLimitTier rateClass() {
      return subscriptions.all() ? GossipRateLimitTier.AUTHORITY : GossipRateLimitTier.EDGE;
    }

    void on(GossipStateMachine.Input input) {
      for (var effect : gossip.on(input, now, random)) {
        switch (effect) {
          case GossipStateMachine.Send(var to, var message) -> send(this, to, message);
          case GossipStateMachine.RecordsStored(var records) -> store(records);
          case GossipStateMachine.RecordsDropped(var records) -> dropped.addAll(records);
          case GossipStateMachine.CorruptionDetected _ -> {}
          case GossipStateMachine.InputRejected rejection -> rejected.add(rejection);
          case GossipStateMachine.OwnVersionConflict self -> ahead.add(self);
        }
      }
    }

    /** Makes the record unreadable on disk, without the node noticing yet. */
    void corrupt(SignedRecord record) {
      disk.remove(record.hash());
    }

    private void store(List<SignedRecord> records) {
      stored.addAll(records);
      records.forEach(record -> disk.put(record.hash(), record));
      gossip.records().evictBodies();
    }

    boolean subscribesTo(ReplicationScope scope) {
      return subscriptions.covers(scope);
    }
  }

  private record Event(Instant at, long number, Runnable action) {}

  Node addWithoutTicks(ReplicationSubscriptions subscriptions) {
    var node = new Node(nodes.size());
    nodes.add(node);
    node.subscribe(subscriptions);
    return node;
  }

  Node add(ReplicationSubscriptions subscriptions) {
    var node = addWithoutTicks(subscriptions);
    schedule(Duration.ofMillis(random.nextLong(TICK.toMillis())), () -> tick(node));
    return node;
  }

  void link(Node a, Node b) {
    connect(a, b);
    a.updateNeighbours();
    b.updateNeighbours();
  }

  /** Connects two nodes like {@link #link}, but does not notify them yet. */
  void connect(Node a, Node b) {
    a.reachable.add(b.id);
    b.reachable.add(a.id);
  }

  void unlink(Node a, Node b) {
    a.reachable.remove(b.id);
    b.reachable.remove(a.id);
    a.updateNeighbours();
    b.updateNeighbours();
  }

  /** Sets whether all datagrams are dropped. */
  void partitioned(boolean on) {
    partitioned = on;
  }

  /** Sets the fraction of datagrams that are dropped, in addition to any other faults. */
  void setLoss(double fraction) {
    loss = fraction;
  }

  void faulty(boolean on) {
    faulty = on;
  }

  void run(Duration time) {
    var end = now.plus(time);
    while (!events.isEmpty() && !events.peek().at().isAfter(end)) {
      var event = events.remove();
      now = event.at();
      event.action().run();
    }
    now = end;
  }

  /** Returns whether each scope has the same records on all nodes that subscribe to it. */
  boolean converged() {
    var scopes = new TreeSet<ReplicationScope>();
    nodes.forEach(node -> scopes.addAll(node.gossip.records().scopes()));
    return scopes.stream()
        .allMatch(scope ->
            nodes.stream()
                    .filter(node -> node.subscribesTo(scope))
                    .map(node -> node.gossip.records().records(scope))
                    .distinct()
                    .count()
                <= 1);
  }

  private void tick(Node node) {
    node.on(new GossipStateMachine.Tick());
    schedule(TICK, () -> tick(node));
  }

  private void send(Node from, RecordSubjectId to, GossipMessage message) {
    var receiver = nodes.stream().filter(node -> node.id.equals(to)).findFirst().orElseThrow();
    sent.add(message);
    var bytes = GossipCodec.encode(message);
    assertThat(GossipCodec.size(message)).isEqualTo(bytes.size());
    checkInvariants(receiver, message, bytes);
    int copies = faulty ? random.nextInt(10) < 3 ? 0 : 1 + random.nextInt(5) / 4 : 1;
    copies = random.nextDouble() < loss ? 0 : copies;
    for (int i = 0; i < copies && !partitioned; i++) {
      long delay = faulty ? random.nextLong(3_000) : 5;
      schedule(Duration.ofMillis(delay), () -> deliver(from, receiver, bytes));
    }
  }

  private void deliver(Node from, Node to, Bytes bytes) {
    if (to.reachable.contains(from.id)) {
      try {
        to.on(new GossipStateMachine.MessageReceived(from.id, GossipCodec.decode(bytes)));
      } catch (MalformedRecordException impossible) {
        throw new AssertionError(impossible);
      }
    }
  }

  private static void checkInvariants(Node receiver, GossipMessage message, Bytes bytes) {
    int size = bytes.size() + GossipDatagram.OVERHEAD;
    if (message instanceof GossipMessage.Push(var pushed)) {
      assertThat(size <= GossipMessageSplitter.TARGET_SIZE || pushed.size() == 1)
          .as("%d bytes", size)
          .isTrue();
      pushed.forEach(record -> assertThat(receiver.subscribesTo(scope(record))).isTrue());
    } else {
      assertThat(size).isLessThanOrEqualTo(GossipMessageSplitter.TARGET_SIZE);
    }
  }

  private static ReplicationScope scope(Bytes record) {
    try {
      return SignedRecord.parse(record).scope();
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private void schedule(Duration after, Runnable action) {
    events.add(new Event(now.plus(after), number++, action));
  }

  static Collection<SignedRecord> all(Node node) {
    return node.gossip.records().records();
  }
}
