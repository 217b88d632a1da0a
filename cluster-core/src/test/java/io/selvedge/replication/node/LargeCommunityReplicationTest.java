// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.node;

import static io.selvedge.plan.HostSettingsBuilder.hostSettings;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.LocalConditions;
import io.selvedge.plan.PeerUsage;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import io.selvedge.replication.trust.LiveRecordListsByWriter;
import io.selvedge.testing.TestPayloads;
import java.lang.ref.Reference;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Replicates a Community of thousands of edges between a connector (node 0) and edges 1 and 2. */
@Tag("integration")
class LargeCommunityReplicationTest {
  private static final int MEMBERS = Integer.getInteger("selvedge.nodes", 5_000);
  private static final int AUTHORITY = 1_000_000;
  private static final int PER_RECORD = 100;
  private static final ReplicationScope FLEET = new ReplicationScope.OfCommunity("fleet");

  private final SplittableRandom random = new SplittableRandom(1);
  private final ArrayDeque<Runnable> inFlight = new ArrayDeque<>();
  private final Map<Bytes, SignedRecord> disk = new HashMap<>();
  private final List<RecordReplicationStateMachine> replicas = new ArrayList<>();
  private final long[] received = new long[3];
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long sequence;
  private double loss;
  private int steps;

  private record FakeSigner(RecordPublicKey key) implements Signer {
    @Override
    public Bytes sign(Bytes bytes) {
      return Bytes.of(new byte[64]);
    }

    @Override
    public Bytes authenticate(RecordPublicKey peer, Bytes bytes) {
      return Bytes.ofLongs(1, 1);
    }
  }

  @Test
  void replicatesTheWholeFleetAndItsChanges() {
    start(MEMBERS);
    connect(0, 1);
    connect(1, 0);

    // A removal whose push is lost overtakes the download.
    int seconds = runUntil(20, () -> listed() == MEMBERS);
    loss = 1;
    publish(0, part(0, MEMBERS, 77));
    int lostUntil = steps + 200;
    seconds += runUntil(2, () -> steps == lostUntil);
    loss = 0;
    int repair = runUntil(10, () -> listed() == MEMBERS - 1);
    System.out.printf("FIGURE repair of a lost removal during the download: %d s%n", repair);
    seconds += repair;
    publish(0, part(0, MEMBERS, 0));

    seconds += runUntil(MEMBERS / 50, () -> agrees(1, MEMBERS));
    System.out.printf(
        "FIGURE %d members: %d s, %d kB of records, download %d kB, upload %d kB%n",
        MEMBERS,
        seconds,
        replicas.get(1).records().bytes() / 1000,
        received[1] / 1000,
        received[0] / 1000);
    assertThat(received[1]).isLessThan(2 * replicas.get(1).records().bytes());
    assertThat(replicas.get(1).view().grant(node(MEMBERS + 1))).as("not a member").isNull();

    int start = steps;
    runUntil(60, () -> steps > start + 3_000);
    long idle = received[0] + received[1];
    runUntil(100, () -> steps > start + 9_000);
    assertThat(received[0] + received[1] - idle).as("bytes in an idle minute").isLessThan(2_000);

    var moved = endpoint(77);
    publish(0, moved);
    runUntil(1, () -> stores(1, moved));

    loss = 1;
    var missed = endpoint(78);
    publish(0, missed);
    loss = 0;
    runUntil(5, () -> stores(1, missed));

    publish(0, part(0, MEMBERS, 77));
    runUntil(1, () -> agrees(1, MEMBERS - 1));
    assertThat(replicas.get(1).records().records(scope(77))).isEmpty();

    publish(0, part(0, MEMBERS, 0));
    runUntil(5, () -> agrees(1, MEMBERS));

    var planner = new IncrementalPlanner(node(1), hostSettings().build());
    var unknown = LocalConditions.UNKNOWN;
    var unused =
        new LocalConditions(
            Map.of(),
            unknown.uplinks(),
            unknown.underlay(),
            Set.of(),
            Set.of(),
            new PeerUsage(Set.of(), Set.of()));
    assertThat(planner.next(replicas.get(1).view(), unused).onDemand().peers().size())
        .isEqualTo(MEMBERS - 1);
    long used;
    try {
      used = usedHeap();
    } finally {
      Reference.reachabilityFence(planner);
    }
    planner = null;
    long unplanned = usedHeap();
    inFlight.clear();
    replicas.remove(1);
    System.out.printf(
        "FIGURE heap of the edge: plan %d MiB, replica %d MiB%n",
        (used - unplanned) >> 20, (unplanned - usedHeap()) >> 20);
  }

  @Test
  void replicatesBetweenEdgesOverALossyLinkWithoutTheCloud() {
    int members = 1_000;
    start(members);
    loss = 0.1;
    connect(0, 1);
    connect(1, 0);
    runUntil(120, () -> agrees(1, members));

    // Like a spare, edge 2 starts with the records that make edge 1 its peer.
    for (var scope : List.of(FLEET, scope(1))) {
      publish(2, replicas.get(1).records().records(scope).toArray(SignedRecord[]::new));
    }
    connect(0);
    connect(1, 2);
    connect(2, 1);
    runUntil(120, () -> agrees(2, members));

    publish(2, part(0, members, 77));
    runUntil(10, () -> agrees(1, members - 1) && agrees(2, members - 1));
  }

  private boolean agrees(int edge, int members) {
    var replica = replicas.get(edge);
    return steps % 10 == 0
        && replica.view().grants().size() == members + 1
        && replica.view().members("fleet").size() == members
        && replica.records().scopes().stream()
            .allMatch(scope ->
                scope.equals(FLEET)
                    || replica
                        .records()
                        .digest(scope)
                        .equals(replicas.getFirst().records().digest(scope)))
        && replica.isInSync();
  }

  private int listed() {
    return replicas.get(1).view().communitiesOf(node(1)).stream()
        .mapToInt(each -> each.members().size())
        .sum();
  }

  private boolean stores(int index, SignedRecord record) {
    return replicas.get(index).records().records(record.slot()).contains(record);
  }

  /** Runs steps of 10 ms, which is also the delay of the link, and returns the elapsed seconds. */
  private int runUntil(int maxSeconds, BooleanSupplier done) {
    int start = steps;
    while (!done.getAsBoolean()) {
      assertThat(++steps - start).as("steps of 10 ms").isLessThanOrEqualTo(100 * maxSeconds);
      now = now.plusMillis(10);
      for (int due = inFlight.size(); due > 0; due--) {
        inFlight.remove().run();
      }
      if (steps % 50 % 20 == 0) {
        on(steps % 50 / 20, new ReplicationInputEvent.Tick());
      }
    }
    return (steps - start) / 100;
  }

  private void start(int members) {
    var settings =
        TestPayloads.settings(
            "beijing",
            new TreeSet<>(List.of(Cidr.parse("10.128.0.0/9"))),
            new TreeSet<>(List.of(Cidr.parse("10.96.0.0/16"))),
            Cidr.parse("100.71.0.0/16"),
            new TreeMap<>(Map.of(node(0), List.of(IpAddress.parse("10.99.1.2")))),
            1400);
    var enrollment =
        new ArrayList<>(
            List.of(
                sign(
                    AUTHORITY,
                    new RecordSubjectId("beijing", "fabric"),
                    TestRecords.FABRIC,
                    settings)));
    IntStream.range(0, 3).forEach(i -> enrollment.add(grant(i, i > 0)));
    for (int i = 0; i < 3; i++) {
      var self =
          new RecordReplicationStateMachine.Identity(
              node(i), new FakeSigner(TestRecords.key(i)), TestRecords.key(AUTHORITY));
      var records = new IndexedRecordSet(disk::get);
      replicas.add(
          new RecordReplicationStateMachine(
              self, records, new RecordVersion(1, 0), (_, _, _) -> true, GossipSettings.DEFAULT));
      replicas.getLast().start(enrollment, now, random);
    }
    var records = new ArrayList<SignedRecord>();
    for (int i = 3; i <= members + 1; i++) {
      records.add(grant(i, i <= members));
      var live =
          new TreeSet<>(List.of(LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, node(i))));
      records.add(
          sign(
              AUTHORITY,
              new RecordSubjectId("beijing", "roster"),
              scope(i),
              new Payload.Roster(1, 0, 1, live)));
      records.add(endpoint(i));
      var address = Cidr.parse("198.18.0.0/15").address(i);
      records.add(sign(0, node(i), scope(i), new Payload.ObservedNatEndpoint(address, 4500, true)));
      records.add(sign(i, node(i), scope(i), new ActiveConnectors(List.of(node(0)))));
    }
    IntStream.range(0, members / PER_RECORD).forEach(i -> records.add(part(i, members, 0)));
    publish(0, records.toArray(SignedRecord[]::new));
  }

  private void connect(int index, int... peers) {
    var reachable = IntStream.of(peers).mapToObj(LargeCommunityReplicationTest::node).toList();
    on(index, new ReplicationInputEvent.ReachablePeersChanged(new TreeSet<>(reachable)));
  }

  private void publish(int index, SignedRecord... records) {
    on(index, new ReplicationInputEvent.RecordsPublished(List.of(records)));
  }

  private void on(int index, ReplicationInputEvent input) {
    for (var effect : replicas.get(index).on(input, now, random)) {
      if (effect instanceof ReplicationEffect.Store(var records)) {
        records.forEach(record -> disk.putIfAbsent(record.hash(), record));
      } else if (effect instanceof ReplicationEffect.Send(var address, var bytes)
          && random.nextDouble() < Math.pow(1 - loss, Math.ceilDiv(bytes.size(), 1_380))) {
        int to = IntStream.range(0, 3).filter(i -> TestRecords.address(i).equals(address)).sum();
        received[to] += bytes.size();
        inFlight.add(
            () -> on(to, new ReplicationInputEvent.Datagram(TestRecords.address(index), bytes)));
      }
    }
    replicas.get(index).evictBodies();
  }

  private SignedRecord part(int part, int members, int without) {
    var listed =
        IntStream.rangeClosed(part * PER_RECORD + 1, Math.min(members, (part + 1) * PER_RECORD))
            .filter(i -> i != without);
    var payload =
        new Community(
            "fleet", new TreeSet<>(listed.mapToObj(LargeCommunityReplicationTest::node).toList()));
    return sign(
        AUTHORITY,
        new RecordSubjectId("beijing", FLEET + (part == 0 ? "" : ":" + part)),
        FLEET,
        payload);
  }

  private SignedRecord grant(int number, boolean member) {
    var template = TestRecords.grant(number, number, 0, number);
    return sign(
        AUTHORITY,
        node(number),
        scope(number),
        TestPayloads.grant(
            template.name(),
            template.roles(),
            "site" + number,
            "",
            "",
            template.fabricAddress(),
            new TreeSet<>(
                List.of(Cidr.parse("10.%d.%d.0/24".formatted(128 + number / 256, number % 256)))),
            List.of(),
            new TreeSet<>(member ? List.of("fleet") : List.<String>of()),
            new TreeSet<>(),
            template.recordKey(),
            template.ikeKey()));
  }

  private SignedRecord endpoint(int number) {
    var addresses = List.of(IpAddress.parse("192.168.1.2"));
    return sign(number, node(number), scope(number), new Payload.Endpoint(addresses, 500, 1));
  }

  private SignedRecord sign(
      int writer, RecordSubjectId subject, ReplicationScope scope, Payload payload) {
    var record =
        new FakeSigner(TestRecords.key(writer))
            .sign(subject, scope, new RecordVersion(1, ++sequence), payload);
    disk.put(record.hash(), record);
    return record;
  }

  private static RecordSubjectId node(int number) {
    return new RecordSubjectId(
        "beijing", "%08x-7f3a-4c5b-9d2e-1a2b3c4d5e6f".formatted(number * 0x9e3779b1));
  }

  private static ReplicationScope scope(int number) {
    return new ReplicationScope.OfNode(node(number));
  }

  private static long usedHeap() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
