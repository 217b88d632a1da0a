// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.GossipStateMachine;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** An edge and a connector that exchange gossip messages in one thread, without a network. */
final class GossipPair {
  private static final RecordSubjectId CONNECTOR = LargeFabric.subject(0);
  private static final RecordSubjectId EDGE = LargeFabric.subject(1);

  private final Random random = new Random(1);
  private final LargeFabric fabric;
  private final GossipStateMachine connector;
  private final GossipStateMachine edge;
  private final Queue<InFlight> inFlight = new ArrayDeque<>();
  private Instant now = Instant.EPOCH;
  private long version = 1;

  /** A message in flight. */
  private record InFlight(RecordSubjectId from, GossipStateMachine.Send send) {}

  GossipPair(LargeFabric fabric) {
    this.fabric = fabric;
    var records = EdgeRecords.signed(fabric.edgeRecords());
    connector = node(records, ReplicationSubscriptions.ALL);
    edge = node(records, fabric.edgeView().subscriptions(EDGE));
    addNeighbour(connector, "cloud", EDGE, new NeighbourInfo("site-0", GossipRateLimitTier.EDGE));
    addNeighbour(
        edge, "site-0", CONNECTOR, new NeighbourInfo("cloud", GossipRateLimitTier.AUTHORITY));
    for (int i = 0; i < 10; i++) {
      poll();
    }
  }

  private GossipStateMachine node(
      Collection<SignedRecord> records, ReplicationSubscriptions subscriptions) {
    var gossip =
        new GossipStateMachine(
            Set.of(), new IndexedRecordSet(records), _ -> true, GossipSettings.DEFAULT);
    gossip.on(new GossipStateMachine.SubscriptionsChanged(subscriptions), now, random);
    gossip.on(new GossipStateMachine.QuotasChanged(_ -> RecordQuota.AUTHORITY), now, random);
    return gossip;
  }

  private void addNeighbour(
      GossipStateMachine gossip, String site, RecordSubjectId other, NeighbourInfo info) {
    var live = new TreeMap<>(Map.of(other, info));
    gossip.on(
        new GossipStateMachine.NeighboursChanged(
            site,
            info.isConnectorOrAuthority()
                ? GossipRateLimitTier.EDGE
                : GossipRateLimitTier.AUTHORITY,
            live),
        now,
        random);
  }

  /**
   * Returns whether both nodes store the same records, including the latest change, and consider
   * themselves in sync.
   */
  boolean isInSync() {
    var moved = fabric.endpoint(2, version).header();
    return moved.version().equals(edge.records().highestVersion(moved.writer()))
        && edge.isInSync()
        && connector.isInSync()
        && edge.records().equals(connector.records());
  }

  /**
   * Runs two ticks, in which the edge polls the connector, and returns the number of messages
   * exchanged.
   */
  int poll() {
    edge.pollSoon();
    return tick() + tick();
  }

  private int tick() {
    now = now.plus(GossipSettings.DEFAULT.tick());
    enqueue(CONNECTOR, connector.on(new GossipStateMachine.Tick(), now, random));
    enqueue(EDGE, edge.on(new GossipStateMachine.Tick(), now, random));
    return deliver();
  }

  /** Publishes a new record version on the connector, and then behaves like {@link #poll}. */
  int changeAndPoll() {
    var moved = fabric.endpoint(2, ++version);
    var published = new GossipStateMachine.RecordsPublished(EdgeRecords.signed(List.of(moved)));
    enqueue(CONNECTOR, connector.on(published, now, random));
    return poll();
  }

  private int deliver() {
    int messages = 0;
    while (!inFlight.isEmpty()) {
      var next = inFlight.remove();
      var to = next.send().to();
      var received = new GossipStateMachine.MessageReceived(next.from(), next.send().message());
      enqueue(to, (to.equals(EDGE) ? edge : connector).on(received, now, random));
      messages++;
    }
    return messages;
  }

  private void enqueue(RecordSubjectId from, List<GossipStateMachine.Effect> effects) {
    for (var effect : effects) {
      if (effect instanceof GossipStateMachine.Send send) {
        inFlight.add(new InFlight(from, send));
      }
    }
  }
}
