// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import static io.selvedge.replication.gossip.TestRecords.FABRIC;
import static io.selvedge.replication.gossip.TestRecords.FIRST;
import static io.selvedge.replication.gossip.TestRecords.ROOT;
import static io.selvedge.replication.gossip.TestRecords.SECOND;
import static io.selvedge.replication.gossip.TestRecords.THIRD;
import static io.selvedge.replication.gossip.TestRecords.key;
import static io.selvedge.replication.gossip.TestRecords.node;
import static io.selvedge.replication.gossip.TestRecords.scope;
import static io.selvedge.replication.gossip.TestRecords.writtenBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.TestRecords;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Tests the invariants of the trust rules on random sets of records with many conflicts. */
class TrustedFabricViewProperties {
  private static final int NODES = 6;
  private static final int STEPS = 60;
  private static final List<RecordPublicKey> AUTHORITIES =
      List.of(FIRST, FIRST, FIRST, SECOND, THIRD, THIRD, ROOT);

  @Property(tries = 400)
  void incrementalUpdatesMatchFullRebuild(@ForAll long seed) {
    var random = new Random(seed);
    var stored = new TreeMap<RecordSlotKey, DecodedRecord>();
    var view = TrustedFabricView.of(List.of(), ROOT);
    for (int step = 0; step < STEPS; step++) {
      var changed = new HashSet<ReplicationScope>();
      for (int i = random.nextInt(3); i >= 0; i--) {
        changed.add(change(stored, step, random));
      }
      view = view.update(recordsIn(stored, changed));
      var rebuilt = TrustedFabricView.of(stored.values(), ROOT);
      assertThat(view).as("step %d", step).isEqualTo(rebuilt);
      assertThat(view.cloudGrants()).isEqualTo(rebuilt.cloudGrants());
    }
  }

  @Property(tries = 300)
  void orderOfArrivalDoesNotMatter(@ForAll long seed) {
    var random = new Random(seed);
    var records = new ArrayList<>(randomRecords(random).values());
    var view = TrustedFabricView.of(records, ROOT);
    Collections.shuffle(records, random);
    assertThat(TrustedFabricView.of(records, ROOT)).isEqualTo(view);
  }

  @Property(tries = 300)
  void grantsNeverOverlapOrUseRevokedKeys(@ForAll long seed) {
    var view = TrustedFabricView.of(randomRecords(new Random(seed)).values(), ROOT);
    var addresses = new HashSet<IpAddress>();
    var keys = new HashSet<Object>();
    var pods = new ArrayList<Cidr>();
    view.grants()
        .forEach((node, trusted) -> {
          var grant = trusted.payload();
          assertThat(view.isRevoked(grant.recordKey())).isFalse();
          assertThat(addresses.add(grant.fabricAddress())).isTrue();
          assertThat(keys.add(grant.recordKey())).isTrue();
          assertThat(keys.add(grant.ikeKey())).isTrue();
          for (var cidr : grant.podCidrs()) {
            assertThat(pods).noneMatch(cidr::overlaps);
          }
          pods.addAll(grant.podCidrs());
          assertThat(view.nodeAt(grant.fabricAddress())).isEqualTo(node);
          assertThat(view.writerOf(grant.recordKey())).isEqualTo(node);
        });
    for (int node = 0; node < NODES; node++) {
      if (view.endpoint(node(node)) != null || view.observation(node(node)) != null) {
        assertThat(view.grant(node(node))).isNotNull();
      }
    }
  }

  /** An additional revocation never makes a revoked key valid again. */
  @Property(tries = 300)
  void revocationsAreMonotonic(@ForAll long seed) {
    var random = new Random(seed);
    var stored = randomRecords(random);
    var before = TrustedFabricView.of(stored.values(), ROOT);
    var more = new ArrayList<>(stored.values());
    more.add(TestRecords.revoked(ROOT, FIRST));
    more.add(TestRecords.revoked(ROOT, SECOND));
    var after = TrustedFabricView.of(more, ROOT);
    for (int number = 0; number < NODES; number++) {
      if (before.isRevoked(key(number))) {
        assertThat(after.isRevoked(key(number))).isTrue();
      }
    }
  }

  private static Map<RecordSlotKey, DecodedRecord> randomRecords(Random random) {
    var stored = new TreeMap<RecordSlotKey, DecodedRecord>();
    for (int step = 0; step < STEPS; step++) {
      change(stored, step, random);
    }
    return stored;
  }

  private static Map<ReplicationScope, List<DecodedRecord>> recordsIn(
      Map<RecordSlotKey, DecodedRecord> stored, Set<ReplicationScope> scopes) {
    var changed = new HashMap<ReplicationScope, List<DecodedRecord>>();
    scopes.forEach(scope -> changed.put(scope, new ArrayList<>()));
    stored.forEach((slot, record) ->
        changed.computeIfPresent(
            slot.scope(),
            (_, list) -> {
              list.add(record);
              return list;
            }));
    return changed;
  }

  /** Removes or adds one random record and returns its scope. */
  private static ReplicationScope change(
      Map<RecordSlotKey, DecodedRecord> stored, int step, Random random) {
    if (!stored.isEmpty() && random.nextInt(5) == 0) {
      var slots = new ArrayList<>(stored.keySet());
      var slot = slots.get(random.nextInt(slots.size()));
      stored.remove(slot);
      return slot.scope();
    }
    var record = step == 0 ? TestRecords.trusted(FIRST, THIRD) : randomRecord(step, random);
    stored.put(record.header().slot(), record);
    return record.header().scope();
  }

  private static DecodedRecord randomRecord(int step, Random random) {
    var authority = AUTHORITIES.get(random.nextInt(AUTHORITIES.size()));
    int node = random.nextInt(NODES);
    int publication = random.nextInt(5);
    return switch (random.nextInt(14)) {
      case 0 -> {
        var keys = new TreeSet<>(AUTHORITIES);
        keys.removeIf(_ -> random.nextInt(4) == 0);
        var trust = TestRecords.trust(keys.toArray(RecordPublicKey[]::new));
        yield writtenBy(ROOT, subject("trust"), FABRIC, step, 0, trust);
      }
      case 1 -> {
        var settings = TestRecords.settings(random.nextBoolean() ? "beijing" : "shanghai");
        yield writtenBy(authority, subject("fabric"), FABRIC, step, publication, settings);
      }
      case 2 -> {
        var key = random.nextInt(4) == 0 ? authority : key(random.nextInt(NODES));
        var by = AUTHORITIES.get(random.nextInt(AUTHORITIES.size()));
        yield TestRecords.revoked(by, key);
      }
      case 3 -> {
        var line = TestRecords.line(node, random.nextInt(NODES));
        var scope = new ReplicationScope.OfCommunity("line");
        yield writtenBy(authority, subject("community"), scope, step, publication, line);
      }
      case 4, 5 -> {
        var scope = random.nextInt(3) == 0 ? new ReplicationScope.OfCommunity("line") : scope(node);
        yield writtenBy(authority, subject("roster"), scope, step, 0, roster(node, random));
      }
      case 6, 7 -> {
        var address = List.of(IpAddress.parse("10.99.%d.2".formatted(random.nextInt(9))));
        var endpoint = new Payload.Endpoint(address, 500, step);
        yield writtenBy(key(random.nextInt(NODES)), node(node), scope(node), step, 0, endpoint);
      }
      case 8 -> {
        var observation = new Payload.ObservedNatEndpoint(IpAddress.parse("10.99.7.7"), 4500, true);
        yield writtenBy(key(random.nextInt(NODES)), node(node), scope(node), step, 0, observation);
      }
      default -> {
        var grant =
            TestRecords.grant(
                node,
                sameOrRandom(node, random),
                sameOrRandom(node, random),
                sameOrRandom(node, random));
        yield writtenBy(authority, node(node), scope(node), step, publication, grant);
      }
    };
  }

  private static int sameOrRandom(int node, Random random) {
    return random.nextInt(4) == 0 ? random.nextInt(NODES) : node;
  }

  private static Payload.Roster roster(int node, Random random) {
    var live = new TreeSet<Bytes>();
    if (random.nextBoolean()) {
      live.add(LiveRecordListsByWriter.hash(RecordType.NODE_GRANT, node(node)));
      live.add(LiveRecordListsByWriter.hash(RecordType.COMMUNITY, subject("community")));
    }
    return new Payload.Roster(1 + random.nextInt(5), 0, 1 + random.nextInt(2), live);
  }

  private static RecordSubjectId subject(String uid) {
    return new RecordSubjectId("beijing", uid);
  }
}
