// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.GossipStateMachine.Send;
import io.selvedge.replication.index.HashBuckets;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RecordReadPermissions;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a node's gossip neighbours, selects which of them to poll, and sends their queued records
 * within the per-neighbour and total rate limits.
 */
final class GossipNeighbours {
  /**
   * The maximum number of neighbours polled per tick among those not yet known to be in sync. It is
   * high because, after a network partition, any reconnected neighbour may have records that this
   * node lacks.
   */
  private static final int MAX_UNCONFIRMED_POLLS = 32;

  /** The same limit on a node that replicates all scopes, on whose polls idle edges depend. */
  private static final int MAX_UNCONFIRMED_POLLS_CLOUD = 128;

  /**
   * The least that a datagram costs of the total send budget, in bytes. It has to be signed and
   * encrypted however small it is, so a busy connector does better to batch its records.
   */
  private static final int MIN_DATAGRAM_COST = 2_048;

  private static final int RANDOM_POLL_TICKS = 2;

  /** The number of ticks without changes to records or neighbours after which a node is idle. */
  static final int IDLE_AFTER_TICKS = 40;

  /** The number of ticks between two polls of a random neighbour by an idle edge. */
  static final int IDLE_POLL_TICKS = 120;

  /** The time without a message after which an edge polls a cloud node until it replies. */
  static final Duration CLOUD_POLL_INTERVAL = Duration.ofSeconds(20);

  /**
   * The same time after a change. Unanswered polls also reveal a tunnel that the connector has
   * lost.
   */
  private static final Duration ACTIVE_CLOUD_POLL_INTERVAL = Duration.ofSeconds(4);

  private final GossipSettings settings;
  private final IndexedRecordSet records;
  private final ReplicationScopeTracker replicated;
  private final TreeMap<RecordSubjectId, GossipNeighbour> byId = new TreeMap<>();
  private final List<GossipNeighbour> all = new ArrayList<>();
  private final LinkedHashSet<GossipNeighbour> waiting = new LinkedHashSet<>();
  private final LinkedHashSet<GossipNeighbour> stalled = new LinkedHashSet<>();
  private final LinkedHashSet<GossipNeighbour> differing = new LinkedHashSet<>();
  private final LinkedHashSet<GossipNeighbour> unconfirmed = new LinkedHashSet<>();
  private final Map<RecordSubjectId, DualTokenBucketThrottle> cloudLimiters = new HashMap<>();

  /**
   * The response budgets. They outlive disconnections, so that a neighbour cannot reset its budget
   * by reconnecting.
   */
  private final Map<RecordSubjectId, GossipResponseRateLimiter> responseBudgets = new HashMap<>();

  final CommunityMemberScopes members;
  private final TokenBucket total;
  private final TokenBucket totalExports;
  private Function<RecordSubjectId, RecordReadPermissions> acls = _ -> RecordReadPermissions.ALL;
  private long aclRevision;
  private String site = "";
  private GossipRateLimitTier rateClass = GossipRateLimitTier.EDGE;
  private long lastChangeTick;

  /** The cloud node from which this edge receives Services, policies and pods. */
  private @Nullable GossipNeighbour source;

  /** Whether the total send budget has run out, and the waiting records are not yet sent. */
  private boolean backlogged;

  private long lastRevision = -1;

  GossipNeighbours(
      IndexedRecordSet records, ReplicationScopeTracker replicated, GossipSettings settings) {
    this.replicated = replicated;
    this.records = records;
    this.settings = settings;
    this.members = new CommunityMemberScopes(records, replicated);
    this.total = settings.bucketPerTick(settings.totalBytes(), Instant.EPOCH);
    this.totalExports = settings.exportShare(settings.totalBytes(), Instant.EPOCH);
  }

  @Nullable GossipNeighbour get(@Nullable RecordSubjectId id) {
    return id == null ? null : byId.get(id);
  }

  Collection<GossipNeighbour> all() {
    return Collections.unmodifiableList(all);
  }

  /** Returns the site of this node. */
  String site() {
    return site;
  }

  /**
   * Returns whether this node should skip forwarding a record from one cloud node to another,
   * because cloud nodes also replicate to each other directly. A cloud agent always skips such
   * records, to save its low send rate. A connector skips them only when its send budget is running
   * low.
   */
  boolean isEcho(@Nullable GossipNeighbour from, GossipNeighbour to, Instant now) {
    return from != null
        && from.info().isConnectorOrAuthority()
        && to.info().isConnectorOrAuthority()
        && (rateClass == GossipRateLimitTier.AGENT
            || (rateClass == GossipRateLimitTier.CONNECTOR
                && !to.hasBudgetFor(AntiEntropyPhase.SCOPES, now)));
  }

  /** Updates the set of reachable neighbours and returns those that are new. */
  List<GossipNeighbour> update(
      GossipStateMachine.NeighboursChanged changed, GossipEffects effects) {
    var live = changed.live();
    site = changed.site();
    rateClass = changed.rateClass();
    lastChangeTick = effects.tick;
    byId.keySet().retainAll(live.keySet());
    responseBudgets
        .entrySet()
        .removeIf(each -> !live.containsKey(each.getKey()) && each.getValue().isFull(effects.now));
    var added = new ArrayList<GossipNeighbour>();
    live.forEach((id, info) -> {
      var known = byId.get(id);
      if (known == null) {
        known = new GossipNeighbour(id, info, settings, cloudLimiter(id, info), effects.now);
        byId.put(id, known);
        added.add(known);
        unconfirmed.add(known);
      } else if (!known.info().equals(info)) {
        known.update(info, cloudLimiter(id, info));
      }
    });
    all.clear();
    all.addAll(byId.values());
    List.of(waiting, stalled, differing, unconfirmed)
        .forEach(some -> some.removeIf(each -> byId.get(each.id()) != each));
    return added;
  }

  /**
   * Returns the send limiter for a cloud node, or null for other nodes. The limiter is reused after
   * a reconnection, because the receiver's limit is not reset either.
   */
  private @Nullable DualTokenBucketThrottle cloudLimiter(
      RecordSubjectId node, GossipStateMachine.NeighbourInfo info) {
    if (!info.isConnectorOrAuthority()) {
      return null;
    }
    return cloudLimiters.computeIfAbsent(
        node, _ -> new DualTokenBucketThrottle(FloodLimits.GOSSIP_SEND, FloodLimits.PEAK_SEND));
  }

  /**
   * Selects the neighbours to poll in this tick: those that differ or are unconfirmed, plus cloud
   * nodes that have sent nothing recently and, unless the node is idle, random ones. Unresponsive
   * neighbours are polled with exponential backoff.
   */
  Collection<GossipNeighbour> selectPollTargets(int max, GossipEffects effects) {
    var selected = new LinkedHashSet<GossipNeighbour>();
    selectFirst(
        differing, replicated.all() ? MAX_UNCONFIRMED_POLLS : (max + 1) / 2, selected, effects);
    selectFirst(
        unconfirmed,
        replicated.all() ? MAX_UNCONFIRMED_POLLS_CLOUD : MAX_UNCONFIRMED_POLLS,
        selected,
        effects);
    updateHasCloud(effects.now);
    // A cloud node confirms what it pushes, so neither it nor its edges need random polls.
    if ((revision() != lastRevision && !hasCloud() && !replicated.all()) || differs()) {
      lastChangeTick = effects.tick;
    }
    lastRevision = revision();
    if (effects.tick % RANDOM_POLL_TICKS != 0) {
      return selected;
    }
    if (effects.tick - lastChangeTick < IDLE_AFTER_TICKS) {
      selectRandom(Math.max(1, max / 2), selected, effects);
    } else if (!replicated.all() && effects.tick % IDLE_POLL_TICKS == 0) {
      selectRandom(1, selected, effects);
    }
    var since =
        effects.now.minus(
            replicated.all()
                ? settings.tick().multipliedBy(RANDOM_POLL_TICKS)
                : effects.tick - lastChangeTick < IDLE_AFTER_TICKS
                    ? ACTIVE_CLOUD_POLL_INTERVAL
                    : CLOUD_POLL_INTERVAL);
    for (var each : all) {
      var seen = each.lastSeen();
      if (each.info().isConnectorOrAuthority()
          && each.mayPoll(effects.tick)
          && (seen == null || !seen.isAfter(since))) {
        selected.add(each);
      }
    }
    return selected;
  }

  /** Returns whether this node is an edge to which a cloud node has recently sent a message. */
  boolean hasCloud() {
    return source != null;
  }

  /** Returns whether this edge receives records from a cloud node other than the neighbour. */
  boolean hasCloudBesides(GossipNeighbour neighbour) {
    return source != null && source != neighbour;
  }

  private void updateHasCloud(Instant now) {
    var since = now.minus(CLOUD_POLL_INTERVAL).minus(ACTIVE_CLOUD_POLL_INTERVAL);
    var responding =
        replicated.all() || rateClass != GossipRateLimitTier.EDGE
            ? List.<GossipNeighbour>of()
            : all.stream()
                .filter(this::isCloudOfEdge)
                .filter(each -> Objects.requireNonNullElse(each.lastSeen(), since).isAfter(since))
                .toList();
    var before = source;
    if (before == null || !responding.contains(before)) {
      source = responding.isEmpty() ? null : responding.getFirst();
    }
    if (source != before) {
      boolean concernsPeers = source == null || before == null;
      scheduleConfirmation(
          all.stream()
              .filter(
                  each -> isCloudOfEdge(each) ? before != null || each != source : concernsPeers)
              .toList());
    }
  }

  private void selectRandom(int count, Set<GossipNeighbour> selected, GossipEffects effects) {
    int start = all.isEmpty() ? 0 : effects.random.nextInt(all.size());
    int more = selected.size() + count;
    for (int i = 0; i < all.size() && selected.size() < more; i++) {
      var next = all.get((start + i) % all.size());
      if (next.mayPoll(effects.tick) && !isCloudOfEdge(next)) {
        selected.add(next);
      }
    }
    if (selected.isEmpty() && !all.isEmpty() && !isCloudOfEdge(all.get(start))) {
      selected.add(all.get(start));
    }
  }

  /** Returns whether this node is an edge, and the neighbour a cloud node that many edges share. */
  private boolean isCloudOfEdge(GossipNeighbour neighbour) {
    return !replicated.all() && neighbour.info().isConnectorOrAuthority();
  }

  void markPolled(GossipNeighbour neighbour, long tick) {
    neighbour.markPolled(tick);
    if (isCloudOfEdge(neighbour)) {
      neighbour.backOffUntilAgreement(tick);
    }
  }

  /**
   * Selects the first eligible neighbours in a queue and moves them to its end, so that the next
   * tick polls others.
   */
  private void selectFirst(
      SequencedSet<GossipNeighbour> queue,
      int max,
      Set<GossipNeighbour> selected,
      GossipEffects effects) {
    if (queue.isEmpty()) {
      return;
    }
    var first =
        queue.stream()
            .filter(each -> each.mayPoll(effects.tick) && !awaitsTurn(each))
            .limit(max)
            .toList();
    first.forEach(queue::remove);
    queue.addAll(first);
    selected.addAll(first);
  }

  /**
   * Returns whether records for the neighbour wait only because this node is busy with others. A
   * comparison would find just these records.
   */
  boolean awaitsTurn(GossipNeighbour neighbour) {
    return backlogged && !neighbour.pushQueue().isEmpty();
  }

  /** Sets the function that returns the scopes that each node is authorized to read. */
  void setAcls(Function<RecordSubjectId, RecordReadPermissions> granted) {
    acls = granted;
    aclRevision++;
  }

  RecordReadPermissions acl(GossipNeighbour of) {
    return acls.apply(of.id());
  }

  /** Returns a counter that increases whenever the stored records or the scope ACLs change. */
  long revision() {
    return records.revision() + aclRevision;
  }

  /** Returns whether the neighbour replicates the scope and its grant authorizes it to do so. */
  boolean mayReceive(GossipNeighbour neighbour, PerScopeRecordIndex index) {
    return (neighbour.covers(index.hash()) || members.covers(neighbour, index.scope()))
        && acl(neighbour).covers(index.scope());
  }

  /**
   * Returns whether records of the scope may be pushed to the neighbour. Every node replicates the
   * fabric's scope, so revocations need not wait until a busy connector has processed the
   * neighbour's announcement.
   */
  boolean mayPush(GossipNeighbour neighbour, PerScopeRecordIndex index) {
    return (index.scope() instanceof ReplicationScope.Fabric
            && acl(neighbour).covers(index.scope()))
        || mayReceive(neighbour, index);
  }

  /**
   * Schedules these neighbours to be polled soon, because the records pushed to them may have been
   * lost.
   */
  void scheduleConfirmation(Collection<GossipNeighbour> recipients) {
    unconfirmed.addAll(recipients);
    recipients.forEach(GossipNeighbour::resetCloudBackoff);
  }

  /** Records whether a comparison found the neighbour's records equal to the local records. */
  void recordComparison(GossipNeighbour with, boolean equal) {
    if (equal) {
      with.resetCloudBackoff();
      unconfirmed.remove(with);
      differing.remove(with);
    } else {
      differing.add(with);
    }
  }

  /** Schedules polls of up to four neighbours, cloud nodes first, regardless of their backoff. */
  void pollSoon() {
    all.stream()
        .sorted(Comparator.comparing(each -> !each.info().isConnectorOrAuthority()))
        .limit(4)
        .forEach(each -> {
          each.resetBackoff();
          each.resetCloudBackoff();
          unconfirmed.add(each);
        });
  }

  /** Ends the idle state, so that cloud nodes and random neighbours are polled soon. */
  void wake(long tick) {
    lastChangeTick = tick;
    scheduleConfirmation(all.stream().filter(this::isCloudOfEdge).toList());
  }

  /** Returns whether the only remaining work is to poll random neighbours. */
  boolean isIdle(long tick) {
    return tick - lastChangeTick >= IDLE_AFTER_TICKS
        && revision() == lastRevision
        && differing.isEmpty()
        && unconfirmed.isEmpty()
        && stalled.isEmpty();
  }

  boolean differs() {
    return !differing.isEmpty();
  }

  /**
   * Queues a record for a neighbour that is authorized to receive the record's scope. Returns false
   * if the queue is full.
   */
  boolean offer(GossipNeighbour to, PerScopeRecordIndex index, RecordIndexEntriesForKey entry) {
    var urgency = GossipPushQueue.urgency(index.scope(), new RecordType(entry.highest().type()));
    boolean room = to.pushQueue().offer(index.scope(), entry.slotHash(), urgency);
    if (!room) {
      differing.add(to);
    }
    if (!stalled.contains(to)) {
      waiting.add(to);
    }
    return room;
  }

  /**
   * Queues a record that the neighbour requested, and charges it to the byte budget for responses
   * to that neighbour. Returns false if the queue is full or the budget is exhausted.
   */
  boolean offerRequested(
      GossipNeighbour to,
      PerScopeRecordIndex index,
      RecordIndexEntriesForKey entry,
      GossipEffects effects) {
    if (!to.hasResponseBudget(effects.now)) {
      return false;
    }
    int sizeBefore = to.pushQueue().size();
    boolean room = offer(to, index, entry);
    if (to.pushQueue().size() > sizeBefore) {
      to.chargeResponse(entry.bytes());
    }
    return room;
  }

  /**
   * Adjusts the byte budget for responses to a neighbour to the size of the records that the
   * neighbour may replicate. The budget applies only if this node replicates all scopes and the
   * neighbour does not run the authority.
   */
  void resizeResponseBudget(GossipNeighbour neighbour, GossipEffects effects) {
    if (!replicated.all() || !neighbour.info().rateClass().isRateLimited()) {
      neighbour.setResponseBudget(null);
    } else if (neighbour.tryResizeBudget(effects.tick)) {
      long visibleRecords =
          neighbour.replicatesAll()
              ? records.size()
              : Arrays.stream(neighbour.announced().range(HashBuckets.Range.ALL))
                  .mapToObj(records::index)
                  .filter(index -> index != null && mayReceive(neighbour, index))
                  .mapToLong(PerScopeRecordIndex::size)
                  .sum();
      // Counting the records of thousands of members would cost too much.
      visibleRecords +=
          members.sharedWith(neighbour).stream()
              .mapToLong(each -> 4L * each.members().size())
              .sum();
      var budget =
          responseBudgets.computeIfAbsent(neighbour.id(), _ -> new GossipResponseRateLimiter());
      budget.share(
          visibleRecords, visibleRecords * (records.bytes() / Math.max(1, records.size())));
      neighbour.setResponseBudget(budget);
    }
  }

  /** Resumes pushing to the neighbours whose send budget was exhausted. */
  void tick() {
    waiting.addAll(stalled);
    stalled.clear();
  }

  /**
   * Sends a message, or drops it and returns false if the send budget is exhausted. A later summary
   * then triggers the message again.
   */
  boolean send(GossipNeighbour to, GossipMessage message, GossipEffects effects) {
    if (!maySend(to, effects)) {
      differing.add(to);
      return false;
    }
    emit(to, message, effects);
    return true;
  }

  /**
   * Sends queued records within the rate limits. Revocations go to all neighbours before any other
   * records, and exports after all other records.
   */
  void push(GossipEffects effects) {
    if (waiting.isEmpty()) {
      return;
    }
    push(GossipPushQueue.MOST_URGENT, effects);
    push(GossipPushQueue.LEAST_URGENT, effects);
    waiting.removeIf(neighbour -> neighbour.pushQueue().isEmpty());
    pushExports(effects);
    backlogged = total.isEmpty(effects.now) || (backlogged && !stalled.isEmpty());
    stalled.addAll(waiting);
    waiting.clear();
  }

  /**
   * Sends queued exports. The neighbours that received some go to the end of the line, so that all
   * neighbours take turns if the total budget runs out.
   */
  private void pushExports(GossipEffects effects) {
    for (var neighbour : List.copyOf(waiting)) {
      int queued = neighbour.pushQueue().size();
      push(neighbour, GossipPushQueue.EXPORTS, effects);
      if (neighbour.pushQueue().isEmpty()) {
        waiting.remove(neighbour);
      } else if (neighbour.pushQueue().size() < queued) {
        waiting.addLast(neighbour);
      }
    }
  }

  private void push(int leastUrgent, GossipEffects effects) {
    waiting.forEach(neighbour -> push(neighbour, leastUrgent, effects));
  }

  private void push(GossipNeighbour to, int leastUrgent, GossipEffects effects) {
    var batch = new ArrayList<Bytes>();
    int room = GossipMessageSplitter.pushCapacity();
    boolean exports = leastUrgent == GossipPushQueue.EXPORTS;
    while (maySend(to, effects) && (!exports || maySendExports(to, effects))) {
      var next = to.pushQueue().poll(leastUrgent);
      if (next == null) {
        break;
      }
      for (var record : recordsToPush(to, next)) {
        if (!batch.isEmpty() && GossipMessageSplitter.space(record) > room) {
          emitPush(to, batch, exports, effects);
          batch.clear();
          room = GossipMessageSplitter.pushCapacity();
        }
        batch.add(record.bytes());
        room -= GossipMessageSplitter.space(record);
      }
    }
    if (!batch.isEmpty()) {
      emitPush(to, batch, exports, effects);
    }
  }

  private List<SignedRecord> recordsToPush(GossipNeighbour to, GossipPushQueue.QueuedRecord slot) {
    var index = records.index(slot.scope());
    return index == null || !mayPush(to, index)
        ? List.of()
        : records.records(slot.scope(), slot.slotHash());
  }

  private boolean maySend(GossipNeighbour to, GossipEffects effects) {
    return !total.isEmpty(effects.now) && to.maySend(effects.now);
  }

  private boolean maySendExports(GossipNeighbour to, GossipEffects effects) {
    return !totalExports.isEmpty(effects.now) && to.maySendExports(effects.now);
  }

  private void emitPush(
      GossipNeighbour to, List<Bytes> batch, boolean exports, GossipEffects effects) {
    int bytes = emit(to, new GossipMessage.Push(batch), effects);
    if (exports) {
      to.chargeExports(SignedDatagram.cost(bytes), rateClass);
      totalExports.take(bytes);
    }
  }

  /** Sends a message, charges it to the send budgets, and returns the size of its datagram. */
  private int emit(GossipNeighbour to, GossipMessage message, GossipEffects effects) {
    int bytes = GossipCodec.size(message) + SignedDatagram.OVERHEAD;
    to.chargeSend(SignedDatagram.cost(bytes), rateClass);
    total.take(Math.max(bytes, MIN_DATAGRAM_COST));
    effects.sends.add(new Send(to.id(), message));
    return bytes;
  }
}
