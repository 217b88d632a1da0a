// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.RecordQuota;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.RecordReadPermissions;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The gossip protocol that replicates records, as a state machine. It takes inputs, monotonic time
 * and random numbers, maintains the node's records, and returns effects.
 *
 * <p>New records are pushed immediately to a few neighbours that replicate their scope. Periodic
 * summaries detect missing records, digests and listings identify them, and pushes and pulls
 * transfer them. There is no membership protocol: every reachable node is a neighbour.
 *
 * <p>Not thread-safe. The caller must execute effects in order, so that {@link RecordsStored}
 * records are on disk before they are sent. A failed {@link Send} needs no retry, because a later
 * tick repairs the loss.
 */
public final class GossipStateMachine {
  /**
   * The number of neighbours polled per tick by a node that replicates all scopes. Other nodes use
   * {@link #POLLS_PER_TICK}.
   */
  private static final int POLLS_PER_TICK_CLOUD = 8;

  private static final int POLLS_PER_TICK = 2;

  private final IndexedRecordSet records;
  private final RecordParser reader;
  private final Map<RecordPublicKey, RecordVersion> own = new HashMap<>();
  private final ReplicationScopeTracker replicated = new ReplicationScopeTracker();
  private final GossipNeighbours neighbourhood;
  private final RejectedRecords rejected;
  private final RecordWriterQuotaEnforcer quotas;
  private final RecordAdmissionCheck admission;
  private final EagerRecordPusher eagerPush;
  private final GossipAntiEntropy antiEntropy;
  private Predicate<SignedRecord> isGarbage = _ -> false;
  private long ticks;

  /** An event for the gossip state machine. */
  public sealed interface Input {}

  /** Signals that one {@link GossipSettings#tick} interval has elapsed. */
  public record Tick() implements Input {}

  /** Delivers an authenticated gossip message from another node. */
  public record MessageReceived(RecordSubjectId from, GossipMessage message) implements Input {}

  /**
   * Delivers records from a LAN announcement. The records are signed, but the announcement's sender
   * is not authenticated and is therefore not treated as a gossip neighbour.
   */
  public record LanRecordsReceived(RecordSubjectId about, List<Bytes> records) implements Input {}

  /**
   * Delivers records that were created locally or provided by a trusted source. They are stored
   * regardless of their scope.
   */
  public record RecordsPublished(Collection<SignedRecord> records) implements Input {}

  /**
   * Sets the nodes that are currently reachable.
   *
   * @param site the site of this node
   * @param rateClass the rate class of this node
   */
  public record NeighboursChanged(
      String site, GossipRateLimitTier rateClass, SortedMap<RecordSubjectId, NeighbourInfo> live)
      implements Input {}

  /** The site of a gossip neighbour, and the node class that determines its rate limits. */
  public record NeighbourInfo(String site, GossipRateLimitTier rateClass) {
    public boolean isConnectorOrAuthority() {
      return rateClass.isConnectorOrAuthority();
    }
  }

  /** Sets the scopes that this node subscribes to. */
  public record SubscriptionsChanged(ReplicationSubscriptions subscriptions) implements Input {}

  /**
   * Sets the function that returns each writer's quota, or null for an unknown writer. Initially
   * all writers are unknown. Send this input again whenever the function's results change.
   */
  public record QuotasChanged(Function<RecordPublicKey, @Nullable RecordQuota> quotas)
      implements Input {}

  /**
   * Sets the quotas in the scopes that span clusters. Until the first such input, only local
   * authorities may write to these scopes.
   */
  public record ClusterSetQuotasChanged(CrossClusterRecordQuotas quotas) implements Input {}

  /**
   * Sets the function that returns the scopes that each node is authorized to read, regardless of
   * the scopes that it announces. Send this input again whenever the function's results change.
   */
  public record AclsChanged(Function<RecordSubjectId, RecordReadPermissions> acls)
      implements Input {}

  /**
   * Deletes garbage records and rejects them in the future.
   *
   * @param garbage the stored records to delete
   * @param isGarbage applied to every record that arrives from now on
   */
  public record GarbageRecordsFound(
      Collection<SignedRecord> garbage, Predicate<SignedRecord> isGarbage) implements Input {
    public GarbageRecordsFound {
      garbage = List.copyOf(garbage);
    }
  }

  /** An action that the caller of the gossip state machine must perform. */
  public sealed interface Effect {}

  /**
   * Newly stored records, which the caller must persist and use for planning before it sends
   * anything.
   */
  public record RecordsStored(List<SignedRecord> records) implements Effect {}

  /** Records that were removed because they are garbage or their scope is no longer replicated. */
  public record RecordsDropped(List<SignedRecord> records) implements Effect {}

  /**
   * Signals that records in these scopes were corrupt on disk. They will be fetched again from
   * neighbours.
   */
  public record CorruptionDetected(Set<ReplicationScope> scopes) implements Effect {
    public CorruptionDetected {
      scopes = Set.copyOf(scopes);
    }
  }

  /** A gossip message that the caller must send to a neighbour. */
  public record Send(RecordSubjectId to, GossipMessage message) implements Effect {}

  /**
   * Signals that a message or record from a neighbour was rejected, so that the caller can count
   * it.
   */
  public record InputRejected(RecordSubjectId from, GossipRejectionReason reason, String detail)
      implements Effect {}

  /**
   * Signals that another node has a record signed with this node's key, with a version that is
   * newer than or conflicts with this node's own. Either this node lost its disk, or a second node
   * uses the same key. This node's next version must be higher.
   */
  public record OwnVersionConflict(RecordPublicKey writer, RecordVersion version)
      implements Effect {}

  /** Parses the bytes of a record. Production code uses {@link SignedRecord#parse}. */
  @FunctionalInterface
  public interface RecordParser {
    SignedRecord read(Bytes record) throws MalformedRecordException;
  }

  /**
   * Creates the gossip state of a starting node, which has no neighbours and replicates only the
   * scopes that it has written to.
   *
   * @param own the keys with which this node signs records
   * @param records the records that the node had stored when it stopped; this object takes
   *     ownership
   * @param verifier checks the signature of a record
   */
  public GossipStateMachine(
      Set<RecordPublicKey> own,
      IndexedRecordSet records,
      Predicate<SignedRecord> verifier,
      GossipSettings settings) {
    this(own, records, SignedRecord::parse, verifier, settings);
  }

  /**
   * Creates the gossip state with a custom record parser, so that many nodes in one process can
   * share parsed records.
   */
  public GossipStateMachine(
      Set<RecordPublicKey> own,
      IndexedRecordSet records,
      RecordParser reader,
      Predicate<SignedRecord> verifier,
      GossipSettings settings) {
    this.records = records;
    this.reader = reader;
    this.neighbourhood = new GossipNeighbours(records, replicated, settings);
    this.rejected = new RejectedRecords(settings.maxRejectedRecords());
    this.quotas = new RecordWriterQuotaEnforcer(records);
    this.admission = new RecordAdmissionCheck(records, verifier, quotas, settings.maxStoredBytes());
    this.eagerPush = new EagerRecordPusher(records, replicated, neighbourhood, settings);
    this.antiEntropy = new GossipAntiEntropy(records, replicated, neighbourhood, rejected);
    own.forEach(key -> this.own.put(key, new RecordVersion(0, 0)));
    own.forEach(key -> records.recordsOf(key).forEach(this::trackOwnVersion));
  }

  /** Returns the live set of stored records. Copy it before passing it to another thread. */
  public IndexedRecordSet records() {
    return records;
  }

  /**
   * Returns whether this node appears to be in sync with its neighbours: none differed in its
   * latest comparison, and at least one has confirmed matching digests since this node last
   * published.
   */
  public boolean isInSync() {
    return antiEntropy.isInSync();
  }

  /**
   * Returns whether nothing has changed for a while, and nothing waits to be sent or compared.
   * Every second tick then has no effect.
   */
  public boolean isIdle() {
    return neighbourhood.isIdle(ticks);
  }

  /** Returns whether further records of a change of the policies may be on their way. */
  public boolean awaitsPolicies() {
    return antiEntropy.awaitsPolicies(ticks);
  }

  /**
   * Sets the function that returns the Communities that this node has in common with a neighbour.
   * Send {@link AclsChanged} whenever its results change.
   */
  public void setCommunities(Function<RecordSubjectId, List<Community>> common) {
    neighbourhood.members.setCommunities(common);
  }

  /** Polls a few neighbours, from the next tick until they reply. */
  public void pollSoon() {
    neighbourhood.pollSoon();
  }

  /** Returns whether a message from the neighbour arrived within the given duration. */
  public boolean wasSeenWithin(Duration window, RecordSubjectId neighbour, Instant now) {
    var known = neighbourhood.get(neighbour);
    var at = known == null ? null : known.lastSeen();
    return at != null && Duration.between(at, now).compareTo(window) < 0;
  }

  /** Processes one input and returns the effects that the caller must execute in order. */
  public List<Effect> on(Input input, Instant now, RandomGenerator random) {
    if (input instanceof Tick) {
      ticks++;
    }
    var effects = new GossipEffects(now, ticks, random);
    switch (input) {
      case Tick() -> tick(effects);
      case MessageReceived(var from, var message) -> receive(from, message, effects);
      case LanRecordsReceived(var about, var announced) ->
          announced.forEach(bytes -> receiveRecord(bytes, about, null, effects));
      case RecordsPublished(var published) -> {
        publish(published, effects);
        // An edge whose own addresses have changed may have lost tunnels and messages.
        if (!replicated.all() && effects.stored.stream().anyMatch(each -> each.type().isInView())) {
          neighbourhood.wake(ticks);
        }
      }
      case NeighboursChanged changed ->
          neighbourhood
              .update(changed, effects)
              .forEach(added -> {
                eagerPush.forwardRevocations(added, effects);
                antiEntropy.sendSummary(added, effects);
              });
      case SubscriptionsChanged(var subscriptions) -> subscribe(subscriptions, effects);
      case QuotasChanged(var newQuotas) -> {
        quotas.update(newQuotas);
        rejected.clearRetryable();
      }
      case ClusterSetQuotasChanged(var newQuotas) -> {
        quotas.update(newQuotas);
        rejected.clearRetryable();
      }
      case AclsChanged(var acls) -> neighbourhood.setAcls(acls);
      case GarbageRecordsFound(var garbage, var filter) -> {
        isGarbage = filter;
        garbage.stream().filter(records::remove).forEach(effects.dropped::add);
      }
    }
    if (effects.stored.stream().anyMatch(each -> each.scope().isServiceShard())) {
      antiEntropy.onServicesChanged(ticks);
    }
    neighbourhood.push(effects);
    var lost = records.dropUnreadable();
    if (!lost.isEmpty()) {
      effects.others.add(new CorruptionDetected(lost));
    }
    return effects.toList();
  }

  private void tick(GossipEffects effects) {
    neighbourhood.tick(effects);
    for (var peer :
        neighbourhood.selectPollTargets(
            replicated.all() ? POLLS_PER_TICK_CLOUD : POLLS_PER_TICK, effects)) {
      neighbourhood.markPolled(peer, effects.tick);
      antiEntropy.initiate(peer, effects);
    }
  }

  private void publish(Collection<SignedRecord> published, GossipEffects effects) {
    for (var record : published) {
      if (records.previewMerge(record) == IndexedRecordSet.MergeResult.ALREADY_KNOWN
          || isGarbage.test(record)) {
        continue; // an authority republishes all its records, including deleted ones
      }
      switch (store(record, null, effects)) {
        case ACCEPTED, EQUIVOCATION -> antiEntropy.markUnconfirmed();
        case ALREADY_KNOWN, SUPERSEDED -> {}
      }
    }
  }

  private void subscribe(ReplicationSubscriptions subscriptions, GossipEffects effects) {
    var before = replicated.digest();
    var hashes = replicated.hashes();
    boolean sameMembers = replicated.subscriptions().unlisted().equals(subscriptions.unlisted());
    replicated.subscribe(subscriptions, effects.tick);
    boolean sameList = replicated.digest().equals(before);
    if (sameList && sameMembers) {
      return;
    }
    neighbourhood.wake(ticks);
    rejected.clearRetryable();
    for (var scope : records.scopes()) {
      if (!replicated.covers(scope)) {
        effects.dropped.addAll(records.records(scope));
      }
    }
    effects.dropped.forEach(records::remove);
    records.forgetLosses(scope -> !replicated.covers(scope));
    if (sameList) {
      return;
    }
    var changed = replicated.hashes().changedSince(hashes);
    neighbourhood
        .all()
        .forEach(each -> antiEntropy.announce(each, changed.after(), changed.upTo(), effects));
  }

  private void receive(RecordSubjectId from, GossipMessage message, GossipEffects effects) {
    var neighbour = neighbourhood.get(from);
    if (neighbour != null) {
      neighbour.markSeen(effects.now);
      neighbourhood.resizeResponseBudget(neighbour);
    }
    if (message instanceof GossipMessage.Push(var pushed)) {
      pushed.forEach(bytes -> receiveRecord(bytes, from, neighbour, effects));
      if (neighbour != null
          && effects.stored.stream()
              .anyMatch(each -> each.type().isPolicy() && !each.scope().isInView())) {
        antiEntropy.onPoliciesReceived(neighbour, effects);
      }
    } else if (neighbour == null) {
      effects.reject(
          from,
          GossipRejectionReason.NOT_A_NEIGHBOUR,
          "the sender is not yet reachable from this node");
    } else if (!neighbour.hasWorkBudget(effects.now)) {
      effects.reject(from, GossipRejectionReason.RATE, "the sender exceeded its request budget");
    } else {
      dispatch(neighbour, message, effects);
    }
  }

  private void dispatch(GossipNeighbour with, GossipMessage message, GossipEffects effects) {
    switch (message) {
      case GossipMessage.Summary summary -> antiEntropy.receive(with, summary, effects);
      case GossipMessage.SummaryMatched agreed -> antiEntropy.receive(with, agreed);
      case GossipMessage.ReplicatedScopeList interests ->
          antiEntropy.receive(with, interests, effects);
      case GossipMessage.BucketDigests buckets -> antiEntropy.receive(with, buckets, effects);
      case GossipMessage.ScopeDigests digests -> antiEntropy.receive(with, digests, effects);
      case GossipMessage.VersionListing listing -> antiEntropy.receive(with, listing, effects);
      case GossipMessage.Pull pull -> antiEntropy.receive(with, pull, effects);
      case GossipMessage.RelayFallbackNotice _ -> {} // concerns path selection, not replication
      case GossipMessage.Push _ ->
          throw new AssertionError("push messages are handled by the caller");
    }
  }

  private void receiveRecord(
      Bytes bytes,
      RecordSubjectId from,
      @Nullable GossipNeighbour neighbour,
      GossipEffects effects) {
    try {
      var record = reader.read(bytes);
      if (!replicated.covers(record.scope()) && !own.containsKey(record.writer())) {
        effects.reject(from, GossipRejectionReason.NOT_SUBSCRIBED, record.toString());
        return;
      }
      switch (records.previewMerge(record)) {
        case ALREADY_KNOWN -> cancelPush(record, neighbour);
        case SUPERSEDED -> pushNewerVersion(record, neighbour, effects);
        case ACCEPTED, EQUIVOCATION -> admit(record, from, neighbour, effects);
      }
    } catch (MalformedRecordException malformed) {
      effects.reject(from, GossipRejectionReason.MALFORMED, String.valueOf(malformed.getMessage()));
    }
  }

  /**
   * Removes a record from the push queue of the neighbour that just sent it. Conflicting records
   * stay queued, because the neighbour may have only one of the two.
   */
  private void cancelPush(SignedRecord record, @Nullable GossipNeighbour from) {
    var entry = records.entry(record.scope(), record.slotHash());
    if (from != null && entry != null && !entry.isEquivocation()) {
      from.pushQueue().remove(record);
    }
  }

  private void pushNewerVersion(
      SignedRecord outdated, @Nullable GossipNeighbour from, GossipEffects effects) {
    var index = records.index(outdated.scope());
    var entry = index == null ? null : index.entry(outdated.slotHash());
    if (from != null && index != null && entry != null && neighbourhood.mayReceive(from, index)) {
      neighbourhood.offerRequested(from, index, entry, false, effects);
    }
  }

  private void admit(
      SignedRecord record,
      RecordSubjectId from,
      @Nullable GossipNeighbour neighbour,
      GossipEffects effects) {
    boolean isOwn = own.containsKey(record.writer());
    var reason = admission.check(record, isOwn, neighbour, isGarbage, effects.now);
    if (reason != null) {
      effects.reject(from, reason, record.toString());
      if (reason != GossipRejectionReason.RATE && neighbour != null) {
        rejected.add(from, record, reason);
      }
      return;
    }
    var highest = own.get(record.writer());
    var merged = store(record, neighbour, effects);
    boolean conflict = merged == IndexedRecordSet.MergeResult.EQUIVOCATION;
    if (highest != null && (conflict || record.version().compareTo(highest) > 0)) {
      effects.others.add(new OwnVersionConflict(record.writer(), record.version()));
    }
  }

  private IndexedRecordSet.MergeResult store(
      SignedRecord record, @Nullable GossipNeighbour from, GossipEffects effects) {
    var merged = records.merge(record);
    switch (merged) {
      case ACCEPTED, EQUIVOCATION -> {
        trackOwnVersion(record);
        effects.stored.add(record);
        eagerPush.forward(record, from, effects);
      }
      case ALREADY_KNOWN, SUPERSEDED -> {}
    }
    return merged;
  }

  private void trackOwnVersion(SignedRecord record) {
    var writer = record.writer();
    var highest = own.get(writer);
    if (highest != null) {
      replicated.addWritten(record.scope());
      if (record.version().compareTo(highest) > 0) {
        own.put(writer, record.version());
      }
    }
  }
}
