// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.index.RecordIndexEntry;
import io.selvedge.replication.record.SignedRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Forwards each new record immediately to a few neighbours, which forward it in turn. */
final class EagerRecordPusher {
  /**
   * The time for which a revocation is also pushed to new neighbours. It exceeds the recovery of a
   * large fabric.
   */
  private static final Duration RECENT = Duration.ofMinutes(10);

  private static final int MAX_RECENT = 16;

  private record Revocation(
      ReplicationScope scope, RecordIndexEntriesForKey entry, Instant storedAt) {}

  private final Deque<Revocation> recent = new ArrayDeque<>();
  private final TokenBucket services = new TokenBucket(FloodLimits.SERVICE_PUSH, Instant.EPOCH);
  private final TokenBucket policies = new TokenBucket(FloodLimits.SERVICE_PUSH, Instant.EPOCH);
  private final IndexedRecordSet records;
  private final ReplicationScopeTracker replicated;
  private final GossipNeighbours neighbourhood;
  private final GossipSettings settings;

  EagerRecordPusher(
      IndexedRecordSet records,
      ReplicationScopeTracker replicated,
      GossipNeighbours neighbourhood,
      GossipSettings settings) {
    this.records = records;
    this.replicated = replicated;
    this.neighbourhood = neighbourhood;
    this.settings = settings;
  }

  /**
   * Queues a newly stored record for the neighbours that should receive it.
   *
   * @param from the sender; null if the record was published locally
   */
  void forward(SignedRecord record, @Nullable GossipNeighbour from, GossipEffects effects) {
    var index = records.index(record.scope());
    boolean urgent = record.type().equals(RecordType.REVOCATION);
    if (index == null
        || (from != null
            && !urgent
            && (replicated.isCatchingUp(index.hash(), effects.tick)
                || isBulk(record, from, effects)))) {
      return;
    }
    var entry = RecordIndexEntriesForKey.of(RecordIndexEntry.of(record));
    // One cloud node sends Services, policies and pods to each edge that it reaches. The same
    // applies to the records of the members that an edge does not list.
    boolean once =
        (!record.type().isInView() || replicated.isUnlisted(index.hash()))
            && (replicated.all() || (from != null && neighbourhood.hasCloud()));
    var targets =
        effects.targets(
            index.scope(), urgent, once, () -> targets(index, urgent, once, from, effects));
    // Pods change as often as endpoints, which is too often for an urgent push to every edge.
    boolean routine =
        once
            && record.scope() instanceof ReplicationScope.OfNode
            && record.type().isPolicy()
            && targets.size() > GossipTargetSelector.MAX_BROADCAST;
    targets.forEach(target -> neighbourhood.offer(target, index, entry, routine));
    if (urgent && replicated.all()) {
      recent.addLast(new Revocation(index.scope(), entry, effects.now));
      if (recent.size() > MAX_RECENT) {
        recent.removeFirst();
      }
    }
  }

  /** Queues the recent revocations for a neighbour that has just become reachable. */
  void forwardRevocations(GossipNeighbour added, GossipEffects effects) {
    recent.removeIf(each -> each.storedAt().plus(RECENT).isBefore(effects.now));
    for (var each : recent) {
      var index = records.index(each.scope());
      if (index != null) {
        neighbourhood.offer(added, index, each.entry(), false);
      }
    }
  }

  private Collection<GossipNeighbour> targets(
      PerScopeRecordIndex index,
      boolean urgent,
      boolean once,
      @Nullable GossipNeighbour from,
      GossipEffects effects) {
    var subscribers =
        neighbourhood
            .candidates(index)
            .filter(each -> each != from)
            // A cloud node checks the permissions of its thousands of edges only when it sends.
            .filter(each ->
                urgent
                    ? neighbourhood.mayPush(each, neighbourhood.acl(each), index)
                    : replicated.all()
                        ? neighbourhood.replicates(each, index)
                        : neighbourhood.mayReceive(each, index))
            .filter(each ->
                !once
                    || !each.hasCloud()
                    || (!replicated.all() && each.info().site().equals(neighbourhood.site())))
            .filter(each -> urgent || !neighbourhood.isEcho(from, each, effects.now))
            .toList();
    var chosen =
        replicated.all()
            ? subscribers
            : new GossipTargetSelector(settings.fanOut() * (urgent ? 2 : 1), neighbourhood.site())
                .choose(subscribers, from, effects.random);
    if (from == null || replicated.all()) {
      neighbourhood.scheduleConfirmation(chosen);
    }
    return chosen;
  }

  /**
   * Returns whether a service record from a cloud node exceeds the forwarding rate limit.
   * Forwarding thousands of services would deliver each several times over possibly metered links,
   * so anti-entropy distributes the excess instead. Policy snapshots have a separate limit, so that
   * changes to services do not delay them.
   */
  private boolean isBulk(SignedRecord record, GossipNeighbour from, GossipEffects effects) {
    if (replicated.all() || record.scope().isInView() || !from.info().isConnectorOrAuthority()) {
      return false;
    }
    return !(record.type().isPolicy() ? policies : services).tryTake(1, effects.now);
  }
}
