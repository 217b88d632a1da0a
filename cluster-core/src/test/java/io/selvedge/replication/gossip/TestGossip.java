// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.Gossip.NeighbourInfo;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.ScopeHashes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ScopeSubscriptions;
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
  static final Scope FABRIC = new Scope.Fabric();

  final Gossip gossip;
  private final TreeMap<Subject, NeighbourInfo> live = new TreeMap<>();
  private final Random random;
  private final GossipRateLimitTier rateClass;
  private Instant now = Instant.EPOCH;

  TestGossip(ScopeSubscriptions subscriptions, GossipSettings settings, long seed) {
    gossip = new Gossip(Set.of(writer(0)), new IndexedRecordSet(), _ -> true, settings);
    random = new Random(seed);
    rateClass =
        subscriptions.equals(ScopeSubscriptions.ALL)
            ? GossipRateLimitTier.AUTHORITY
            : GossipRateLimitTier.EDGE;
    on(new Gossip.SubscriptionsChanged(subscriptions));
    on(new Gossip.QuotasChanged(_ -> RecordQuota.AUTHORITY));
  }

  static Subject peer(int number) {
    return new Subject("beijing", "p%05d".formatted(number));
  }

  static RecordPublicKey writer(int number) {
    return new RecordPublicKey(Bytes.of(ByteBuffer.allocate(32).putInt(number).array()));
  }

  /** Returns a record with an all-zero signature in the fabric scope. */
  static SignedRecord record(int writer, String subject, int version, RecordType type, int size) {
    return record(FABRIC, writer, new Subject("beijing", subject), version, type, size);
  }

  static SignedRecord record(
      Scope scope, int writer, Subject subject, int version, RecordType type, int size) {
    var header =
        new RecordHeader(type, subject, writer(writer), scope, new RecordVersion(0, version));
    var signature = Bytes.of(new byte[RecordCodec.SIGNATURE_SIZE]);
    var payload = Bytes.of(new byte[size]);
    return new SignedRecord(header, RecordCodec.body(header, payload), signature);
  }

  static SignedRecord record(int writer, int version) {
    return record(writer, "s" + version, version, RecordType.ENDPOINT, 100);
  }

  List<Gossip.Effect> on(Gossip.Input input) {
    return gossip.on(input, now, random);
  }

  List<Gossip.Effect> tick() {
    now = now.plus(GossipSettings.DEFAULT.tick());
    return on(new Gossip.Tick());
  }

  List<Gossip.Effect> receive(Subject from, GossipMessage message) {
    return on(new Gossip.MessageReceived(from, message));
  }

  List<Gossip.Effect> push(Subject from, SignedRecord... records) {
    var bytes = new ArrayList<Bytes>();
    for (var record : records) {
      bytes.add(record.bytes());
    }
    return receive(from, new GossipMessage.Push(bytes));
  }

  List<Gossip.Effect> addNeighbour(int number, NeighbourInfo info) {
    live.put(peer(number), info);
    return on(new Gossip.NeighboursChanged("s0", rateClass, live));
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
                true, ReplicatedScopes.ALL, null, null, Bytes.EMPTY)
            : interests(FABRIC));
  }

  static GossipMessage interests(Scope... scopes) {
    var hashes = ScopeHashes.of(Set.of(scopes));
    return new GossipMessage.ReplicatedScopeList(
        false, hashes.digest(), null, null, hashes.packed());
  }

  static Collection<Subject> receiversOf(SignedRecord record, List<Gossip.Effect> effects) {
    var receivers = new ArrayList<Subject>();
    for (var effect : effects) {
      if (effect instanceof Gossip.Send(var to, GossipMessage.Push(var pushed))
          && pushed.contains(record.bytes())) {
        receivers.add(to);
      }
    }
    return receivers;
  }

  static List<Subject> polled(List<Gossip.Effect> effects) {
    var polled = new ArrayList<Subject>();
    for (var effect : effects) {
      if (effect instanceof Gossip.Send(var to, GossipMessage.Summary _)) {
        polled.add(to);
      }
    }
    return polled;
  }

  static List<RejectionReason> rejections(List<Gossip.Effect> effects) {
    return effects.stream()
        .filter(Gossip.InputRejected.class::isInstance)
        .map(effect -> ((Gossip.InputRejected) effect).reason())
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
