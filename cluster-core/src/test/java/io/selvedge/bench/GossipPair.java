// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.gossip.Gossip;
import io.selvedge.replication.gossip.Gossip.NeighbourInfo;
import io.selvedge.replication.gossip.GossipRateLimitTier;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ScopeSubscriptions;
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
  private static final Subject CONNECTOR = LargeFabric.subject(0);
  private static final Subject EDGE = LargeFabric.subject(1);

  private final Random random = new Random(1);
  private final LargeFabric fabric;
  private final Gossip connector;
  private final Gossip edge;
  private final Queue<InFlight> inFlight = new ArrayDeque<>();
  private Instant now = Instant.EPOCH;
  private long version = 1;

  /** A message in flight. */
  private record InFlight(Subject from, Gossip.Send send) {}

  GossipPair(LargeFabric fabric) {
    this.fabric = fabric;
    var records = EdgeRecords.signed(fabric.edgeRecords());
    connector = node(records, ScopeSubscriptions.ALL);
    edge = node(records, fabric.edgeView().subscriptions(EDGE));
    addNeighbour(connector, "cloud", EDGE, new NeighbourInfo("site-0", GossipRateLimitTier.EDGE));
    addNeighbour(
        edge, "site-0", CONNECTOR, new NeighbourInfo("cloud", GossipRateLimitTier.AUTHORITY));
    for (int i = 0; i < 10; i++) {
      poll();
    }
  }

  private Gossip node(Collection<SignedRecord> records, ScopeSubscriptions subscriptions) {
    var gossip =
        new Gossip(Set.of(), new IndexedRecordSet(records), _ -> true, GossipSettings.DEFAULT);
    gossip.on(new Gossip.SubscriptionsChanged(subscriptions), now, random);
    gossip.on(new Gossip.QuotasChanged(_ -> RecordQuota.AUTHORITY), now, random);
    return gossip;
  }

  private void addNeighbour(Gossip gossip, String site, Subject other, NeighbourInfo info) {
    var live = new TreeMap<>(Map.of(other, info));
    gossip.on(
        new Gossip.NeighboursChanged(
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
   * Runs two ticks, in which each node polls the other, and returns the number of messages
   * exchanged.
   */
  int poll() {
    return tick() + tick();
  }

  private int tick() {
    now = now.plus(GossipSettings.DEFAULT.tick());
    enqueue(CONNECTOR, connector.on(new Gossip.Tick(), now, random));
    enqueue(EDGE, edge.on(new Gossip.Tick(), now, random));
    return deliver();
  }

  /** Publishes a new record version on the connector, and then behaves like {@link #poll}. */
  int changeAndPoll() {
    var moved = fabric.endpoint(2, ++version);
    var published = new Gossip.RecordsPublished(EdgeRecords.signed(List.of(moved)));
    enqueue(CONNECTOR, connector.on(published, now, random));
    return poll();
  }

  private int deliver() {
    int messages = 0;
    while (!inFlight.isEmpty()) {
      var next = inFlight.remove();
      var to = next.send().to();
      var received = new Gossip.MessageReceived(next.from(), next.send().message());
      enqueue(to, (to.equals(EDGE) ? edge : connector).on(received, now, random));
      messages++;
    }
    return messages;
  }

  private void enqueue(Subject from, List<Gossip.Effect> effects) {
    for (var effect : effects) {
      if (effect instanceof Gossip.Send send) {
        inFlight.add(new InFlight(from, send));
      }
    }
  }
}
