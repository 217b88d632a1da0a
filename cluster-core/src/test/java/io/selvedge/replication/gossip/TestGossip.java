// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * A single gossip node whose neighbours are simulated by the test. Its clock advances only with
 * ticks.
 */
final class TestGossip {
  static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  final GossipStateMachine gossip;
  private final TreeMap<RecordSubjectId, NeighbourInfo> live = new TreeMap<>();
  private final Random random;
  private final GossipRateLimitTier rateClass;
  private Instant now = Instant.EPOCH;

  TestGossip(ReplicationSubscriptions subscriptions, GossipSettings settings, long seed) {
    gossip = new GossipStateMachine(Set.of(writer(0)), new IndexedRecordSet(), _ -> true, settings);
    random = new Random(seed);
    rateClass =
        subscriptions.equals(ReplicationSubscriptions.ALL)
            ? GossipRateLimitTier.AUTHORITY
            : GossipRateLimitTier.EDGE;
    on(new GossipStateMachine.SubscriptionsChanged(subscriptions));
    on(new GossipStateMachine.QuotasChanged(_ -> RecordQuota.AUTHORITY));
  }

  static RecordSubjectId peer(int number) {
    return new RecordSubjectId("beijing", "p%05d".formatted(number));
  }

  static RecordPublicKey writer(int number) {
    return new RecordPublicKey(Bytes.of(ByteBuffer.allocate(32).putInt(number).array()));
  }

  /** Returns a record with an all-zero signature in the fabric scope. */
  static SignedRecord record(int writer, String subject, int version, RecordType type, int size) {
    return record(FABRIC, writer, new RecordSubjectId("beijing", subject), version, type, size);
  }

  static SignedRecord record(
      ReplicationScope scope,
      int writer,
      RecordSubjectId subject,
      int version,
      RecordType type,
      int size) {
    var header =
        new RecordHeader(type, subject, writer(writer), scope, new RecordVersion(0, version));
    var signature = Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]);
    var payload = Bytes.of(new byte[size]);
    return new SignedRecord(header, RecordCodec.body(header, payload), signature);
  }

  static SignedRecord record(int writer, int version) {
    return record(writer, "s" + version, version, RecordType.ENDPOINT, 100);
  }

  List<GossipStateMachine.Effect> on(GossipStateMachine.Input input) {
    return gossip.on(input, now, random);
  }

  List<GossipStateMachine.Effect> tick() {
    now = now.plus(GossipSettings.DEFAULT.tick());
    return on(new GossipStateMachine.Tick());
  }

  List<GossipStateMachine.Effect> receive(RecordSubjectId from, GossipMessage message) {
    return on(new GossipStateMachine.MessageReceived(from, message));
  }

  List<GossipStateMachine.Effect> push(RecordSubjectId from, SignedRecord... records) {
    var bytes = new ArrayList<Bytes>();
    for (var record : records) {
      bytes.add(record.bytes());
    }
    return receive(from, new GossipMessage.Push(bytes));
  }

  List<GossipStateMachine.Effect> addNeighbour(int number, NeighbourInfo info) {
    live.put(peer(number), info);
    return on(new GossipStateMachine.NeighboursChanged("s0", rateClass, live));
  }

  /**
   * Adds a neighbour that subscribes to the fabric scope, or to all scopes if it is a connector or
   * authority.
   */
  void addSubscriber(int number, NeighbourInfo info) {
    addNeighbour(number, info);
    receive(
        peer(number),
        info.isConnectorOrAuthority()
            ? new GossipMessage.ReplicatedScopeList(
                true, ReplicationScopeTracker.ALL, null, null, Bytes.EMPTY)
            : interests(FABRIC));
  }

  static GossipMessage interests(ReplicationScope... scopes) {
    var hashes = ReplicationScopeHashSet.of(Set.of(scopes));
    return new GossipMessage.ReplicatedScopeList(
        false, hashes.digest(), null, null, hashes.packed());
  }

  static Collection<RecordSubjectId> receiversOf(
      SignedRecord record, List<GossipStateMachine.Effect> effects) {
    var receivers = new ArrayList<RecordSubjectId>();
    for (var effect : effects) {
      if (effect instanceof GossipStateMachine.Send(var to, GossipMessage.Push(var pushed))
          && pushed.contains(record.bytes())) {
        receivers.add(to);
      }
    }
    return receivers;
  }

  static List<RecordSubjectId> polled(List<GossipStateMachine.Effect> effects) {
    var polled = new ArrayList<RecordSubjectId>();
    for (var effect : effects) {
      if (effect instanceof GossipStateMachine.Send(var to, GossipMessage.Summary _)) {
        polled.add(to);
      }
    }
    return polled;
  }

  static List<GossipRejectionReason> rejections(List<GossipStateMachine.Effect> effects) {
    return effects.stream()
        .filter(GossipStateMachine.InputRejected.class::isInstance)
        .map(effect -> ((GossipStateMachine.InputRejected) effect).reason())
        .toList();
  }

  static SignedRecord parse(Bytes bytes) {
    try {
      return SignedRecord.parse(bytes);
    } catch (MalformedRecordException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
