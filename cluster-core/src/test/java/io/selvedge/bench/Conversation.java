// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.model.Subject;
import io.selvedge.ratelimit.Quota;
import io.selvedge.replication.gossip.Gossip;
import io.selvedge.replication.gossip.Gossip.Nearness;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.Subscriptions;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * An edge and a connector that exchange gossip messages in one thread, without a network.
 */
final class Conversation {
    private static final Subject CONNECTOR = LargeFabric.subject(0);
    private static final Subject EDGE = LargeFabric.subject(1);

    private final Random random = new Random(1);
    private final LargeFabric fabric;
    private final Gossip connector;
    private final Gossip edge;
    private final Queue<Posted> posted = new ArrayDeque<>();
    private Instant now = Instant.EPOCH;
    private long version = 1;

    /**
     * A message in flight.
     */
    private record Posted(Subject from, Gossip.Send send) {}

    Conversation(LargeFabric fabric) {
        this.fabric = fabric;
        var records = HeldRecords.signed(fabric.statementsOfEdge());
        connector = node(records, Subscriptions.ALL);
        edge = node(records, fabric.ofEdge().subscriptions(EDGE));
        meet(connector, "cloud", EDGE, new Nearness("site-0", RateClass.EDGE));
        meet(edge, "site-0", CONNECTOR, new Nearness("cloud", RateClass.AUTHORITY));
        for (int i = 0; i < 10; i++) {
            ask();
        }
    }

    private Gossip node(Collection<SignedRecord> records, Subscriptions subscriptions) {
        var gossip =
                new Gossip(Set.of(), new RecordSet(records), _ -> true, GossipSettings.DEFAULT);
        gossip.on(new Gossip.Subscribed(subscriptions), now, random);
        gossip.on(new Gossip.Quoted(_ -> Quota.AUTHORITY), now, random);
        return gossip;
    }

    private void meet(Gossip gossip, String site, Subject other, Nearness nearness) {
        var live = new TreeMap<>(Map.of(other, nearness));
        gossip.on(
                new Gossip.Neighbours(
                        site, nearness.hub() ? RateClass.EDGE : RateClass.AUTHORITY, live),
                now,
                random);
    }

    /**
     * Returns whether both nodes store the same records, including the latest change, and consider themselves in sync.
     */
    boolean agree() {
        var moved = fabric.endpoint(2, version).header();
        return moved.version().equals(edge.records().highestOf(moved.writer()))
                && edge.agrees()
                && connector.agrees()
                && edge.records().equals(connector.records());
    }

    /**
     * Runs two ticks, in which each node polls the other, and returns the number of messages exchanged.
     */
    int ask() {
        return tick() + tick();
    }

    private int tick() {
        now = now.plus(GossipSettings.DEFAULT.tick());
        post(CONNECTOR, connector.on(new Gossip.Tick(), now, random));
        post(EDGE, edge.on(new Gossip.Tick(), now, random));
        return deliver();
    }

    /**
     * Publishes a new record version on the connector, and then behaves like {@link #ask}.
     */
    int changeAndAsk() {
        var moved = fabric.endpoint(2, ++version);
        var published = new Gossip.Published(HeldRecords.signed(List.of(moved)));
        post(CONNECTOR, connector.on(published, now, random));
        return ask();
    }

    private int deliver() {
        int messages = 0;
        while (!posted.isEmpty()) {
            var next = posted.remove();
            var to = next.send().to();
            var received = new Gossip.Received(next.from(), next.send().message());
            post(to, (to.equals(EDGE) ? edge : connector).on(received, now, random));
            messages++;
        }
        return messages;
    }

    private void post(Subject from, List<Gossip.Effect> effects) {
        for (var effect : effects) {
            if (effect instanceof Gossip.Send send) {
                posted.add(new Posted(from, send));
            }
        }
    }
}
