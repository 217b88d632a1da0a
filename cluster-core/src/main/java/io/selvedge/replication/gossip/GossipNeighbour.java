// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Backoff;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.ratelimit.DualTokenBucketThrottle;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucket;
import io.selvedge.replication.gossip.GossipStateMachine.NeighbourInfo;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.wire.GossipMessage;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gossip state for one reachable node: its announced scopes, push queue and rate limits. */
final class GossipNeighbour {
  /** The number of unanswered summaries after which polling of the neighbour backs off. */
  private static final int MAX_UNANSWERED = 3;

  /** The number of unanswered summaries after which the neighbour is assumed to be offline. */
  private static final int OFFLINE_AFTER = 32;

  /** Enough unanswered polls to detect a lost tunnel on a link with loss. */
  private static final int MAX_POLLS_WITHOUT_AGREEMENT = 8;

  /** The longest pause between an edge's polls of a cloud node that has not yet agreed. */
  private static final int CLOUD_BACK_OFF_TICKS = 40;

  private static final int BACK_OFF_TICKS = 4;
  private static final int OFFLINE_BACK_OFF_TICKS = 120;

  /**
   * The factor by which a request from an edge is charged more CPU budget than one from a cloud
   * node. Edges need less budget, because they have fewer scopes to compare.
   */
  private static final int EDGE_COST_FACTOR = 5;

  private final RecordSubjectId id;
  private final GossipSettings settings;
  private final GossipPushQueue pushQueue;
  private final TokenBucket sendBudget;
  private final TokenBucket exportBytes;
  private final TokenBucket exportDatagrams;
  private final TokenBucket forgeries;
  private final TokenBucket garbage;
  private final TokenBucket workBudget;
  private @Nullable DualTokenBucketThrottle cloudLimiter;

  private NeighbourInfo info;
  private boolean hasAnnounced;
  private boolean all;
  private ReplicationScopeHashSet announced = ReplicationScopeHashSet.NONE;
  private @Nullable Instant lastSeen;
  private boolean hasCloud;
  private int unanswered;
  private long nextPollTick;
  private int pollsWithoutAgreement;
  private long nextCloudPollTick;
  private SharedScopes shared = new SharedScopes(-1, Bytes.EMPTY, Bytes.EMPTY, List.of());
  private Bytes digest = Bytes.EMPTY;
  private long digestRevision = -1;
  private long lastReplyTick = -1;
  private long lastAnnounceTick = -1;
  private long openSummaryTick = -1;
  private @Nullable GossipResponseRateLimiter responseBudget;
  private boolean hasAgreed;

  /** The shared scopes, and the inputs from which they were computed. */
  private record SharedScopes(
      long revision, Bytes localScopes, Bytes scopesDigest, List<PerScopeRecordIndex> indexes) {}

  /**
   * Creates the state for a newly reachable neighbour.
   *
   * @param cloudLimiter limits the datagrams sent to a cloud node; null for other neighbours
   */
  GossipNeighbour(
      RecordSubjectId id,
      NeighbourInfo info,
      GossipSettings settings,
      @Nullable DualTokenBucketThrottle cloudLimiter,
      Instant now) {
    this.id = id;
    this.info = info;
    this.settings = settings;
    this.pushQueue = new GossipPushQueue(settings.maxQueuedSlots());
    this.sendBudget = settings.bucketPerTick(settings.budgetBytes(), now);
    this.exportBytes = settings.exportShare(settings.budgetBytes(), now);
    this.exportDatagrams = new TokenBucket(FloodLimits.EXPORT_SEND, now);
    this.forgeries = new TokenBucket(FloodLimits.FORGED_RECORDS, now);
    this.garbage = new TokenBucket(FloodLimits.OBSOLETE_RECORDS, now);
    this.cloudLimiter = cloudLimiter;
    this.workBudget = new TokenBucket(FloodLimits.GOSSIP_EFFORT, now);
  }

  RecordSubjectId id() {
    return id;
  }

  NeighbourInfo info() {
    return info;
  }

  /** Updates the neighbour's site and rate class, and resets its polling backoff. */
  void update(NeighbourInfo newInfo, @Nullable DualTokenBucketThrottle limiter) {
    cloudLimiter = limiter;
    info = newInfo;
    resetBackoff();
  }

  void resetBackoff() {
    unanswered = 0;
    nextPollTick = 0;
  }

  boolean replicatesAll() {
    return all;
  }

  /**
   * Returns the hashes of the scopes that the neighbour replicates, unless it replicates all
   * scopes.
   */
  ReplicationScopeHashSet announced() {
    return announced;
  }

  boolean covers(long scopeHash) {
    return all || announced.contains(scopeHash);
  }

  /**
   * Returns the digest of the scopes that the neighbour has announced, or empty bytes before its
   * first announcement.
   */
  Bytes scopesDigest() {
    if (!hasAnnounced) {
      return Bytes.EMPTY;
    }
    return all ? ReplicationScopeTracker.ALL : announced.digest();
  }

  /**
   * Returns the indexes of the scopes that both nodes replicate, cached until the revision or
   * either node's scopes change.
   */
  List<PerScopeRecordIndex> sharedScopes(
      long revision, Bytes localScopes, Supplier<List<PerScopeRecordIndex>> compute) {
    if (shared.revision() != revision
        || !shared.localScopes().equals(localScopes)
        || !shared.scopesDigest().equals(scopesDigest())) {
      shared = new SharedScopes(revision, localScopes, scopesDigest(), compute.get());
      digestRevision = -1;
    }
    return shared.indexes();
  }

  /**
   * Returns the digest of the last {@link #sharedScopes}, cached until they or the records change.
   */
  Bytes digest(long revision, Supplier<Bytes> compute) {
    if (digestRevision != revision) {
      digest = compute.get();
      digestRevision = revision;
    }
    return digest;
  }

  /** Returns whether a comparison has found equal records since the neighbour became reachable. */
  boolean hasAgreed() {
    return hasAgreed;
  }

  void markAgreed() {
    hasAgreed = true;
    resetCloudBackoff();
  }

  /** Applies the neighbour's announcement of its scopes. Returns false if there are too many. */
  boolean announce(GossipMessage.ReplicatedScopeList interests) {
    var before = interests.all() || all ? ReplicationScopeHashSet.NONE : announced;
    var after =
        before.with(
            prefix(interests.after()),
            prefix(interests.upTo()),
            ReplicationScopeHashSet.read(interests.hashes()));
    if (!interests.all() && after.size() > settings.maxAnnouncedScopes()) {
      return false;
    }
    hasAnnounced = true;
    all = interests.all();
    announced = all ? ReplicationScopeHashSet.NONE : after;
    return true;
  }

  /**
   * Returns whether the neighbour has last reported that it receives records from another cloud
   * node.
   */
  boolean hasCloud() {
    return hasCloud;
  }

  void setHasCloud(boolean connected) {
    hasCloud = connected;
  }

  void markSeen(Instant now) {
    lastSeen = now;
    resetBackoff();
  }

  /**
   * Returns the time of the neighbour's last message, or null if it has sent none since it became
   * reachable.
   */
  @Nullable Instant lastSeen() {
    return lastSeen;
  }

  /**
   * Returns whether the neighbour may be polled in this tick. Returns false during the backoff for
   * an unresponsive neighbour.
   */
  boolean mayPoll(long tick) {
    return tick >= nextPollTick && tick >= nextCloudPollTick;
  }

  /**
   * Delays an edge's next poll of a cloud node, even if that node keeps sending. Thousands of edges
   * would otherwise keep a busy connector from finishing any comparison. The connector continues
   * the comparisons as it has time.
   */
  void backOffUntilAgreement(long tick) {
    if (++pollsWithoutAgreement > MAX_POLLS_WITHOUT_AGREEMENT) {
      nextCloudPollTick =
          tick
              + Backoff.delayAfter(
                  1, pollsWithoutAgreement - MAX_POLLS_WITHOUT_AGREEMENT, CLOUD_BACK_OFF_TICKS);
    }
  }

  void resetCloudBackoff() {
    pollsWithoutAgreement = 0;
    nextCloudPollTick = 0;
  }

  boolean hasUnansweredPoll() {
    return unanswered > 0;
  }

  void markPolled(long tick) {
    unanswered++;
    if (unanswered > MAX_UNANSWERED) {
      nextPollTick =
          tick
              + Backoff.delayAfter(
                  1,
                  unanswered - MAX_UNANSWERED,
                  unanswered < OFFLINE_AFTER ? BACK_OFF_TICKS : OFFLINE_BACK_OFF_TICKS);
    }
  }

  /**
   * Allows one summary reply per tick, so that two nodes that do not know each other's scopes
   * cannot reply to each other forever.
   */
  boolean tryReply(long tick) {
    boolean allowed = lastReplyTick != tick;
    lastReplyTick = tick;
    return allowed;
  }

  /** Allows one announcement of this node's scopes per tick. */
  boolean tryAnnounce(long tick) {
    boolean allowed = lastAnnounceTick != tick;
    lastAnnounceTick = tick;
    return allowed;
  }

  /** Records the tick in which a still unanswered summary was sent, or -1 to clear it. */
  void setOpenSummary(long tick) {
    openSummaryTick = tick;
  }

  boolean hasOpenSummary(long tick) {
    return openSummaryTick == tick;
  }

  GossipPushQueue pushQueue() {
    return pushQueue;
  }

  /** Sets the budget that responses to this neighbour are charged to; null for no limit. */
  void setResponseBudget(@Nullable GossipResponseRateLimiter budget) {
    responseBudget = budget;
  }

  boolean hasResponseBudget(Instant now) {
    return responseBudget == null || responseBudget.isAvailable(now);
  }

  /**
   * Charges one datagram or record that the neighbour requested to the byte budget for responses to
   * that neighbour.
   */
  void chargeResponse(int recordBytes) {
    if (responseBudget != null) {
      responseBudget.charge(recordBytes);
    }
  }

  boolean maySend(Instant now) {
    return !sendBudget.isEmpty(now) && (cloudLimiter == null || cloudLimiter.left(now) > 0);
  }

  /** Charges a datagram sent to the neighbour to the send rate limits. */
  void chargeSend(int bytes, GossipRateLimitTier sender) {
    sendBudget.take(bytes);
    if (cloudLimiter != null) {
      switch (sender) {
        case EDGE, AGENT -> cloudLimiter.take();
        case CONNECTOR -> cloudLimiter.takePeakOnly();
        case AUTHORITY -> {}
      }
    }
  }

  boolean maySendExports(Instant now) {
    return !exportBytes.isEmpty(now) && !exportDatagrams.isEmpty(now);
  }

  /** Charges a datagram with exports to their share of the send rate limits. */
  void chargeExports(int bytes, GossipRateLimitTier sender) {
    exportBytes.take(bytes);
    if (cloudLimiter != null && sender.isRateLimited()) {
      exportDatagrams.take(1);
    }
  }

  /** Returns whether the neighbour's requests are still within their CPU budget. */
  boolean hasWorkBudget(Instant now) {
    return !workBudget.isEmpty(now);
  }

  boolean hasBudgetFor(AntiEntropyPhase phase, Instant now) {
    return workBudget.available(now) > phase.reserve(FloodLimits.GOSSIP_EFFORT.burst())
        && sendBudget.available(now) > phase.reserve(settings.budgetBytes())
        && (responseBudget == null || responseBudget.hasBudgetFor(phase, now))
        && (cloudLimiter == null
            || cloudLimiter.left(now) > phase.reserve(FloodLimits.PEAK_SEND.burst()));
  }

  void chargeWork(int entries) {
    workBudget.take(info.isConnectorOrAuthority() || all ? entries : EDGE_COST_FACTOR * entries);
  }

  /**
   * Returns whether the neighbour has recently sent so many forged or garbage records that its
   * records should be rejected without verification.
   */
  boolean wastesSignatures(Instant now) {
    return forgeries.isEmpty(now) || garbage.isEmpty(now);
  }

  /**
   * Counts an already deleted record against the neighbour's limit for such records. The limit
   * applies only if the neighbour has a response budget, which is never the case between two edges.
   * An edge must not block another edge, which may be its only source of updates.
   */
  void chargeGarbage() {
    if (responseBudget != null) {
      garbage.take(1);
    }
  }

  void chargeForgery() {
    forgeries.take(1);
  }

  private static @Nullable Long prefix(@Nullable Bytes bound) {
    return bound == null ? null : bound.longAt(0);
  }
}
