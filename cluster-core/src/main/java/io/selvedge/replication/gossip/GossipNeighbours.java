// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.ServiceSpec;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.GossipStateMachine.Send;
import io.selvedge.replication.index.HashBuckets;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RecordReadPermissions;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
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
import java.util.stream.Stream;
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
   * The least that a datagram costs of the total send budget, in bytes. It has to be encrypted and
   * routed however small it is, so a busy connector does better to batch its records.
   */
  private static final int MIN_DATAGRAM_COST = 2_048;

  /** The number of neighbours for which the total send budget grows by its configured size. */
  private static final int NEIGHBOURS_PER_BUDGET = 512;

  /** The most ticks for which routine records wait for others with the same recipient. */
  private static final int MAX_BATCH_TICKS = 4;

  /** The number of queued records that are worth sending at once. */
  private static final int FULL_BATCH = 16;

  /** The least urgent priority in each pass over the neighbours that have queued records. */
  private static final List<Integer> PASSES =
      List.of(
          GossipPushQueue.MOST_URGENT,
          RecordType.URGENT,
          GossipPushQueue.BATCHED - 1,
          GossipPushQueue.LEAST_URGENT,
          GossipPushQueue.EXPORTS);

  /** The key of the neighbours that replicate scopes without announcing each. */
  private static final long UNLISTED = CommunityMemberScopes.MEMBERS;

  /** The ticks for which a cloud node reuses the records that it has read from disk for a push. */
  private static final int BODY_CACHE_TICKS = 20;

  private static final int MAX_CACHED_BODIES = 8_192;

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
  private List<GossipNeighbour> cloudNodes = List.of();

  /** The neighbours by the hashes of their announced scopes, or by {@link #UNLISTED}. */
  private final Map<Long, List<GossipNeighbour>> subscribers = new HashMap<>();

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

  private final Map<RecordIndexEntriesForKey, List<Bytes>> bodies = new HashMap<>();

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
    for (var each : all) {
      if (!live.containsKey(each.id())) {
        byId.remove(each.id());
        reindex(each, indexKeys(each), ReplicationScopeHashSet.NONE);
      }
    }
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
    cloudNodes = all.stream().filter(each -> each.info().isConnectorOrAuthority()).toList();
    List.of(waiting, stalled, differing, unconfirmed)
        .forEach(some -> some.removeIf(each -> byId.get(each.id()) != each));
    return added;
  }

  /** Applies a neighbour's announcement of its scopes. Returns false if there are too many. */
  boolean announce(GossipNeighbour from, GossipMessage.ReplicatedScopeList interests) {
    var before = indexKeys(from);
    boolean accepted = from.announce(interests);
    reindex(from, before, indexKeys(from));
    return accepted;
  }

  private static ReplicationScopeHashSet indexKeys(GossipNeighbour of) {
    return of.replicatesAll()
        ? ReplicationScopeHashSet.read(Bytes.ofLongs(UNLISTED))
        : of.announced();
  }

  private void reindex(
      GossipNeighbour of, ReplicationScopeHashSet before, ReplicationScopeHashSet after) {
    for (long hash : before.range(HashBuckets.Range.ALL)) {
      if (!after.contains(hash)) {
        subscribers.computeIfPresent(
            hash, (_, some) -> some.remove(of) && some.isEmpty() ? null : some);
      }
    }
    for (long hash : after.range(HashBuckets.Range.ALL)) {
      if (!before.contains(hash)) {
        subscribers.computeIfAbsent(hash, _ -> new ArrayList<>(1)).add(of);
      }
    }
  }

  /**
   * Returns a superset of the neighbours to which a scope's records may be pushed. A cloud node
   * thus need not examine thousands of neighbours for each record.
   */
  Stream<GossipNeighbour> candidates(PerScopeRecordIndex index) {
    if (!replicated.all() || index.scope() instanceof ReplicationScope.Fabric) {
      return all.stream();
    }
    return Stream.concat(
        subscribers.getOrDefault(index.hash(), List.of()).stream(),
        subscribers.getOrDefault(UNLISTED, List.of()).stream()
            .filter(each -> !each.announced().contains(index.hash())));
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
        differing,
        replicated.all() ? MAX_UNCONFIRMED_POLLS_CLOUD : (max + 1) / 2,
        selected,
        effects);
    selectFirst(
        unconfirmed,
        replicated.all() ? MAX_UNCONFIRMED_POLLS_CLOUD : MAX_UNCONFIRMED_POLLS,
        selected,
        effects);
    updateHasCloud(effects.now);
    // A cloud node confirms what it pushes, so neither it nor its edges need random polls.
    if (!hasCloud() && ((revision() != lastRevision && !replicated.all()) || differs())) {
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
    for (var each : cloudNodes) {
      var seen = each.lastSeen();
      if (each.mayPoll(effects.tick)
          && (seen == null || !seen.isAfter(since) || each.hasUnansweredPoll())) {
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
            : cloudNodes.stream()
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
    return (backlogged || batchTicks(neighbour) > 1) && !neighbour.pushQueue().isEmpty();
  }

  /** Sends the records that wait only for their batch, and returns whether there were any. */
  boolean sendBatchEarly(GossipNeighbour to, GossipEffects effects) {
    boolean waits = batchTicks(to) > 1 && !to.pushQueue().isEmpty() && hasRoutineBudget(effects);
    if (waits) {
      push(to, GossipPushQueue.LEAST_URGENT, effects);
    }
    return waits;
  }

  /** Returns the ticks between two batches of routine records, which is 1 in a small fabric. */
  private int batchTicks(GossipNeighbour to) {
    return replicated.all() && !to.replicatesAll()
        ? Math.min(MAX_BATCH_TICKS, 1 + all.size() / GossipTargetSelector.MAX_BROADCAST)
        : 1;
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
    return replicates(neighbour, index) && acl(neighbour).covers(index.scope());
  }

  boolean replicates(GossipNeighbour neighbour, PerScopeRecordIndex index) {
    return neighbour.covers(index.hash()) || members.covers(neighbour, index.scope());
  }

  /**
   * Returns whether records of the scope may be pushed to the neighbour. Every node replicates the
   * fabric's scope, so revocations need not wait until a busy connector has processed the
   * neighbour's announcement.
   */
  boolean mayPush(GossipNeighbour neighbour, RecordReadPermissions acl, PerScopeRecordIndex index) {
    return (index.scope() instanceof ReplicationScope.Fabric || replicates(neighbour, index))
        && acl.covers(index.scope());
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
      with.markAgreed();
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
    scheduleConfirmation(replicated.all() ? List.of() : cloudNodes);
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
   * Queues a record, which is sent only if the neighbour may then read its scope. Returns false if
   * the queue is full.
   */
  boolean offer(
      GossipNeighbour to,
      PerScopeRecordIndex index,
      RecordIndexEntriesForKey entry,
      boolean routine) {
    var urgency =
        GossipPushQueue.urgency(index.scope(), new RecordType(entry.highest().type()), routine);
    boolean room = to.pushQueue().offer(index.scope(), entry.slotHash(), urgency);
    if (!room) {
      differing.add(to);
    }
    if (urgency <= RecordType.URGENT && unconfirmed.contains(to)) {
      unconfirmed.addFirst(to);
    }
    if (urgency < GossipPushQueue.BATCHED
        || to.pushQueue().size() == FULL_BATCH
        || !stalled.contains(to)) {
      waiting.add(to);
    }
    return room;
  }

  /**
   * Queues a record that the neighbour requested, and charges it to the byte budget for responses
   * to that neighbour. Returns false if the queue is full or the budget is exhausted.
   *
   * @param lacksScope whether the neighbour has no record of the scope, which is then not urgent
   */
  boolean offerRequested(
      GossipNeighbour to,
      PerScopeRecordIndex index,
      RecordIndexEntriesForKey entry,
      boolean lacksScope,
      GossipEffects effects) {
    if (!to.hasResponseBudget(effects.now)) {
      return false;
    }
    // A pod that has moved is in two scopes, which are requested separately. Its removal waits for
    // the next tick, so that the edge is not left without an endpoint in between.
    if (replicated.all() && !to.replicatesAll() && removesEndpoints(index, entry)) {
      stalled.add(to);
    }
    int sizeBefore = to.pushQueue().size();
    boolean missed = !lacksScope && new RecordType(entry.highest().type()).isUrgent();
    boolean room = offer(to, index, entry, replicated.all() && !to.hasAgreed() && !missed);
    if (to.pushQueue().size() > sizeBefore) {
      to.chargeResponse(entry.bytes());
    }
    return room;
  }

  private boolean removesEndpoints(PerScopeRecordIndex index, RecordIndexEntriesForKey entry) {
    return index.scope() instanceof ReplicationScope.OfNode
        && entry.highest().type() == RecordType.SERVICE_SPEC.number()
        && records.records(index.scope(), entry.slotHash()).stream()
            .anyMatch(
                each -> each.decodePayload() instanceof ServiceSpec part && part.pods().isEmpty());
  }

  /**
   * Adjusts the byte budget for responses to a neighbour to the size of the records that the
   * neighbour may replicate. The budget applies only if this node replicates all scopes and the
   * neighbour does not run the authority.
   */
  void resizeResponseBudget(GossipNeighbour neighbour) {
    if (!replicated.all() || !neighbour.info().rateClass().isRateLimited()) {
      neighbour.setResponseBudget(null);
    } else {
      long visibleRecords =
          neighbour.replicatesAll()
              ? records.size()
              : sharedScopes(neighbour).stream().mapToLong(PerScopeRecordIndex::size).sum();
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

  /** Returns the indexes of the scopes that both nodes replicate, ordered by scope hash. */
  List<PerScopeRecordIndex> sharedScopes(GossipNeighbour with) {
    return with.sharedScopes(
        aclRevision + records.scopesRevision(),
        replicated.digest(),
        () -> sharedScopes(with, HashBuckets.Range.ALL));
  }

  List<PerScopeRecordIndex> sharedScopes(GossipNeighbour with, HashBuckets.Range range) {
    var acl = acl(with);
    if (replicated.all() && with.replicatesAll() && acl.all()) {
      return records.indexes(range);
    }
    var shared = new ArrayList<PerScopeRecordIndex>();
    for (long hash : (replicated.all() ? with.announced() : replicated.hashes()).range(range)) {
      var index = with.covers(hash) ? records.index(hash) : null;
      if (index != null && acl.covers(index.scope())) {
        shared.add(index);
      }
    }
    return shared;
  }

  /** Resumes pushing to the neighbours whose send budget was exhausted or whose batch is due. */
  void tick(GossipEffects effects) {
    if (!replicated.all()
        || effects.tick % BODY_CACHE_TICKS == 0
        || bodies.size() > MAX_CACHED_BODIES) {
      bodies.clear();
    }
    waiting.addAll(stalled);
    stalled.clear();
    push(true, effects);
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
   * Sends queued records within the rate limits. All neighbours get revocations first, then other
   * urgent records, then routine ones, and exports last.
   */
  void push(GossipEffects effects) {
    push(false, effects);
  }

  private void push(boolean isTick, GossipEffects effects) {
    if (waiting.isEmpty()) {
      return;
    }
    for (int urgency : PASSES) {
      for (var each : List.copyOf(waiting)) {
        var queue = each.pushQueue();
        int queued = queue.size();
        int ticks = batchTicks(each);
        // The neighbours' batches are due in different ticks, which avoids bursts.
        if (urgency < GossipPushQueue.BATCHED
            || ticks == 1
            || queued >= FULL_BATCH
            || (isTick && Math.floorMod(effects.tick + each.id().hashCode(), ticks) == 0)) {
          push(each, urgency, effects);
        }
        if (queue.isEmpty()) {
          waiting.remove(each);
          stalled.remove(each);
        } else if (queue.size() < queued) {
          waiting.addLast(each); // The neighbours take turns if the total budget runs out.
        }
      }
    }
    backlogged = !hasRoutineBudget(effects) || (backlogged && !stalled.isEmpty());
    stalled.addAll(waiting);
    waiting.clear();
  }

  /** A quarter of the total budget is reserved for urgent records and for comparisons. */
  private boolean hasRoutineBudget(GossipEffects effects) {
    return total.available(effects.now) > settings.totalBytes() / 4;
  }

  private void push(GossipNeighbour to, int leastUrgent, GossipEffects effects) {
    var batch = new ArrayList<Bytes>();
    int room = GossipMessageSplitter.pushCapacity();
    boolean exports = leastUrgent == GossipPushQueue.EXPORTS;
    RecordReadPermissions acl = null;
    while (maySend(to, effects)
        && (leastUrgent <= RecordType.URGENT || hasRoutineBudget(effects))
        && (!exports || maySendExports(to, effects))) {
      var next = to.pushQueue().poll(leastUrgent);
      if (next == null) {
        break;
      }
      acl = acl == null ? acl(to) : acl;
      for (var record : recordsToPush(to, acl, next)) {
        if (!batch.isEmpty() && GossipMessageSplitter.space(record) > room) {
          emitPush(to, batch, exports, effects);
          batch.clear();
          room = GossipMessageSplitter.pushCapacity();
        }
        batch.add(record);
        room -= GossipMessageSplitter.space(record);
      }
    }
    if (!batch.isEmpty()) {
      emitPush(to, batch, exports, effects);
    }
  }

  private List<Bytes> recordsToPush(
      GossipNeighbour to, RecordReadPermissions acl, GossipPushQueue.QueuedRecord slot) {
    var index = records.index(slot.scope());
    var entry = index == null || !mayPush(to, acl, index) ? null : index.entry(slot.slotHash());
    if (entry == null) {
      return List.of();
    }
    var found = bodies.get(entry);
    if (found == null || found.size() < entry.entries().size()) {
      found =
          records.records(slot.scope(), slot.slotHash()).stream().map(SignedRecord::bytes).toList();
      bodies.put(entry, found);
    }
    return found;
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
      to.chargeExports(GossipDatagram.cost(bytes), rateClass);
      totalExports.take(bytes);
    }
  }

  /** Sends a message, charges it to the send budgets, and returns the size of its datagram. */
  private int emit(GossipNeighbour to, GossipMessage message, GossipEffects effects) {
    int bytes = GossipCodec.size(message) + GossipDatagram.OVERHEAD;
    to.chargeSend(GossipDatagram.cost(bytes), rateClass);
    total.take(Math.max(bytes, MIN_DATAGRAM_COST) / (1 + all.size() / NEIGHBOURS_PER_BUDGET));
    effects.sends.add(new Send(to.id(), message));
    return bytes;
  }
}
