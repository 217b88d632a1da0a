// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.index.HashBuckets;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.RecordIndexEntriesForKey;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.record.Sha256;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.GossipMessage.ListedRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares records with a gossip neighbour to find those that either node lacks. The exchange
 * starts with one digest of all shared records. If the digests differ, it narrows the difference
 * down to groups of scopes, single scopes and single records, and then transfers those records.
 *
 * <p>Each reply depends only on the received message and the current records. Any message may
 * therefore be lost; the next tick restarts the exchange.
 */
final class GossipAntiEntropy {
  /**
   * The maximum number of records in a scope that is compared by listing every record. A larger
   * scope is first compared by bucket digests, and only the differing buckets are listed.
   */
  private static final int MAX_LISTING_RECORDS = 64;

  /**
   * The maximum number of scopes that a neighbour may add at once and still get their records
   * pushed without a comparison. A neighbour that adds more is probably announcing its existing
   * scopes in several datagrams, and already has most of the records.
   */
  private static final int MAX_OFFERED_SCOPES = 16;

  /**
   * The records of members that are queued at once, so that other records wait at most a second.
   */
  private static final int MAX_UNREQUESTED = 512;

  /** The CPU cost of sending a datagram, in units of one index entry examined. */
  private static final int DATAGRAM_COST = 100;

  /** The time for which an edge may lack a Service that another cloud node is sending to it. */
  private static final int SERVICE_LAG_TICKS = 10;

  /** The maximum number of exchanges per tick on a node that does not replicate all scopes. */
  private static final int EXCHANGES_MAX = 3;

  /**
   * The longest time for which an edge defers new policies until a comparison confirms them. A
   * cloud node, whose records rarely stop changing, waits a fifth of it.
   */
  private static final int MAX_POLICY_WAIT_TICKS = 20;

  private final IndexedRecordSet records;
  private final ReplicationScopeTracker replicated;
  private final GossipNeighbours neighbourhood;
  private final RejectedRecords rejected;
  private final Set<GossipNeighbour> policySenders = new HashSet<>();

  /** On a cloud node, recent digests of all Service shards, and the tick when each was replaced. */
  private final Map<Bytes, Long> earlierServices = new HashMap<>();

  private Bytes services = digestOf(List.of());
  private long policiesDue;
  private long exchangesTick = -1;
  private int exchanges;
  private boolean confirmed = true;

  GossipAntiEntropy(
      IndexedRecordSet records,
      ReplicationScopeTracker replicated,
      GossipNeighbours neighbourhood,
      RejectedRecords rejected) {
    this.records = records;
    this.replicated = replicated;
    this.neighbourhood = neighbourhood;
    this.rejected = rejected;
  }

  /**
   * Returns whether a neighbour has confirmed matching digests since this node last published, and
   * no neighbour is known to differ.
   */
  boolean isInSync() {
    return confirmed && !neighbourhood.differs();
  }

  /**
   * Starts a comparison with a neighbour that has sent policies. The snapshots of the cluster and
   * of the namespaces belong together only once this node has all that the neighbour has.
   */
  void onPoliciesReceived(GossipNeighbour from, GossipEffects effects) {
    if (policySenders.isEmpty()) {
      policiesDue = effects.tick + MAX_POLICY_WAIT_TICKS / (replicated.all() ? 5 : 1);
    }
    boolean isFirst = policySenders.add(from);
    neighbourhood.scheduleConfirmation(List.of(from));
    if (!replicated.all() && (isFirst || from.tryReply(effects.tick))) {
      sendSummary(from, effects);
    }
  }

  boolean awaitsPolicies(long tick) {
    policySenders.removeIf(_ -> tick >= policiesDue);
    return !policySenders.isEmpty();
  }

  void onServicesChanged(long tick) {
    if (replicated.all()) {
      earlierServices.values().removeIf(replaced -> tick - replaced > SERVICE_LAG_TICKS);
      earlierServices.put(services, tick);
      earlierServices.remove(
          digestOf(List.of())); // An edge without any Service does not merely lag.
      services =
          digestOf(
              ReplicationScope.OfService.SHARDS.stream()
                  .flatMap(shard -> Stream.ofNullable(records.index(shard)))
                  .sorted((a, b) -> Long.compareUnsigned(a.hash(), b.hash()))
                  .toList());
    }
  }

  /**
   * Returns whether an edge lacks only the latest Services, which it gets from another cloud node.
   * Otherwise, most comparisons in a busy fabric would end in a search for these records.
   */
  private boolean lagsOnlyInServices(GossipNeighbour edge, Bytes digest, long tick) {
    var replaced = earlierServices.get(xor(xor(digest, digest(edge)), services));
    return edge.hasCloud() && replaced != null && tick - replaced <= SERVICE_LAG_TICKS;
  }

  void markUnconfirmed() {
    confirmed = false;
  }

  /**
   * Starts a record comparison by sending a summary to the neighbour. The CPU cost is not charged
   * to the neighbour's request budget, because the neighbour did not request the comparison.
   */
  void initiate(GossipNeighbour to, GossipEffects effects) {
    sendSummary(to, digest(to, _ -> {}), effects);
  }

  void sendSummary(GossipNeighbour to, GossipEffects effects) {
    sendSummary(to, digest(to), effects);
  }

  private void sendSummary(GossipNeighbour to, Bytes digest, GossipEffects effects) {
    var summary =
        new GossipMessage.Summary(
            replicated.digest(), to.scopesDigest(), digest, neighbourhood.hasCloudBesides(to));
    if (neighbourhood.send(to, summary, effects)) {
      to.setOpenSummary(effects.tick);
    }
  }

  /** Announces the scopes that this node replicates within a range of scope hashes. */
  void announce(
      GossipNeighbour to, @Nullable Long after, @Nullable Long upTo, GossipEffects effects) {
    var messages =
        replicated.all()
            ? List.<GossipMessage>of(
                new GossipMessage.ReplicatedScopeList(
                    true, replicated.digest(), null, null, Bytes.EMPTY))
            : GossipMessageSplitter.interests(replicated.hashes(), after, upTo);
    messages.forEach(message -> reply(to, message, effects));
  }

  void receive(GossipNeighbour from, GossipMessage.Summary summary, GossipEffects effects) {
    from.setHasCloud(summary.hasCloud());
    boolean knowsUs = summary.known().equals(replicated.digest());
    if (!knowsUs && from.tryAnnounce(effects.tick)) {
      announce(from, null, null, effects);
    }
    if (!from.scopesDigest().equals(summary.interests())) {
      if (from.tryReply(effects.tick)) {
        sendSummary(from, effects);
      }
    } else if (knowsUs && neighbourhood.sendBatchEarly(from, effects)) {
      // Without an answer, the edge would poll in every tick until its batch is due.
      if (from.pushQueue().isEmpty() && from.tryReply(effects.tick)) {
        sendSummary(from, effects);
      }
    } else if (knowsUs) {
      boolean affordable = from.hasBudgetFor(AntiEntropyPhase.SCOPES, effects.now);
      boolean equal =
          summary.digest().equals(digest(from))
              || lagsOnlyInServices(from, summary.digest(), effects.tick);
      recordComparison(from, equal);
      if (equal) {
        neighbourhood.send(
            from,
            new GossipMessage.SummaryMatched(summary.digest(), neighbourhood.hasCloudBesides(from)),
            effects);
      } else if (!shouldYield(from, summary, effects)
          && affordable
          && !neighbourhood.awaitsTurn(from)
          && mayExchange(effects)) {
        sendDigests(from, effects);
      }
    }
  }

  void receive(GossipNeighbour from, GossipMessage.SummaryMatched agreed) {
    from.setOpenSummary(-1);
    from.setHasCloud(agreed.hasCloud());
    if (agreed.digest().equals(digest(from))) {
      recordComparison(from, true);
    }
  }

  void receive(
      GossipNeighbour from, GossipMessage.ReplicatedScopeList interests, GossipEffects effects) {
    var before = from.scopesDigest();
    var announcedBefore = from.announced();
    from.chargeWork(from.announced().size());
    if (interests.all() && !neighbourhood.acl(from).all()) {
      effects.reject(from.id(), GossipRejectionReason.NOT_GRANTED, "subscription to all scopes");
    } else if (!neighbourhood.announce(from, interests)) {
      effects.reject(from.id(), GossipRejectionReason.FULL, "the sender announced too many scopes");
    } else if (!from.scopesDigest().equals(before)
        && from.scopesDigest().equals(interests.whole())
        && mayExchange(effects)) {
      if (replicated.all() && announcedBefore.size() > 0) {
        offerNew(from, announcedBefore, effects);
      }
      sendSummary(from, effects);
    }
  }

  /**
   * Pushes the records of newly announced scopes without comparing first. A node that joins a
   * Community subscribes in steps, first to the Community and then to its members, and comparing
   * would add several ticks to each step.
   */
  private void offerNew(GossipNeighbour to, ReplicationScopeHashSet before, GossipEffects effects) {
    var added =
        Arrays.stream(to.announced().range(HashBuckets.Range.ALL))
            .filter(hash -> !before.contains(hash))
            .toArray();
    if (added.length > MAX_OFFERED_SCOPES) {
      return;
    }
    for (long hash : added) {
      var index = records.index(hash);
      if (index != null
          && index.size() <= MAX_LISTING_RECORDS
          && neighbourhood.mayReceive(to, index)) {
        offerAll(to, index, effects);
      }
    }
    neighbourhood.push(effects); // Push first, or the summary would make the neighbour request the
    // same records.
  }

  void receive(GossipNeighbour from, GossipMessage.BucketDigests buckets, GossipEffects effects) {
    var scope = buckets.scope();
    if (!from.hasBudgetFor(
        scope == null ? AntiEntropyPhase.SCOPES : AntiEntropyPhase.SLOTS, effects.now)) {
      return;
    }
    if (scope == null) {
      var shared = sharedScopes(from, rangeOf(buckets));
      var local = scopeBuckets(shared, buckets.bits());
      // Requesting each scope of an empty bucket would be slow for thousands of members.
      boolean room = true;
      for (var index :
          neighbourhood.members.sharedWith(from).isEmpty()
              ? List.<PerScopeRecordIndex>of()
              : shared) {
        int bucket = HashBuckets.bucketOf(index.hash(), buckets.bits());
        if (buckets.digests().longAt((bucket - buckets.first()) * Long.BYTES) == 0) {
          local[bucket] = 0;
          room =
              room && from.pushQueue().size() < MAX_UNREQUESTED && offerAll(from, index, effects);
        }
      }
      compareSome(
          differing(buckets, local),
          AntiEntropyPhase.SCOPES,
          from,
          effects,
          range -> sendScopeDigests(from, range, effects));
    } else if (mayCompare(from, scope, effects)) {
      var index = records.index(scope);
      var local =
          index == null
              ? new long[1 << buckets.bits()]
              : buckets(from, index, buckets.bits(), rangeOf(buckets));
      compareSome(
          differing(buckets, local),
          AntiEntropyPhase.SLOTS,
          from,
          effects,
          range -> sendListing(from, scope, range.slotAfter(), range.slotUpTo(), effects));
    }
  }

  /**
   * Compares at least one item, and more while the neighbour's request budget lasts. Starts at a
   * random position, so that items that always differ cannot use up the budget in every exchange.
   */
  private static <T> void compareSome(
      List<T> all,
      AntiEntropyPhase phase,
      GossipNeighbour peer,
      GossipEffects effects,
      Consumer<T> compare) {
    int first = all.size() > 1 ? effects.random.nextInt(all.size()) : 0;
    for (int i = 0; i < all.size() && (i == 0 || peer.hasBudgetFor(phase, effects.now)); i++) {
      compare.accept(all.get((first + i) % all.size()));
    }
  }

  void receive(GossipNeighbour from, GossipMessage.ScopeDigests digests, GossipEffects effects) {
    var remote = new java.util.HashMap<ReplicationScope, Bytes>();
    digests.scopes().forEach(each -> remote.put(each.scope(), each.digest()));
    var range = new HashBuckets.Range(prefix(digests.after()), prefix(digests.upTo()));
    boolean room = true;
    var small = new ArrayList<ReplicationScope>();
    var large = new ArrayList<PerScopeRecordIndex>();
    for (var index : sharedScopes(from, range)) {
      var digest = remote.remove(index.scope());
      if (digest == null) {
        room = room && offerAll(from, index, effects);
      } else if (!digest.equals(index.digest())) {
        if (index.size() <= MAX_LISTING_RECORDS) {
          small.add(index.scope());
        } else {
          large.add(index);
        }
      }
    }
    for (var scope : remote.keySet()) {
      if (mayCompare(from, scope, effects) && records.index(scope) == null) {
        small.add(scope);
      }
    }
    if (from.hasBudgetFor(AntiEntropyPhase.SLOTS, effects.now)) {
      compareSome(
          small,
          AntiEntropyPhase.SLOTS,
          from,
          effects,
          scope -> sendListing(from, scope, null, null, effects));
    }
    if (from.hasBudgetFor(AntiEntropyPhase.BUCKETS, effects.now)) {
      compareSome(
          large,
          AntiEntropyPhase.BUCKETS,
          from,
          effects,
          index -> compareScope(from, index, effects));
    }
  }

  /**
   * Queues all records of a scope for a neighbour. Returns false if the queue or the response
   * budget runs out; a later exchange finds the remaining records.
   */
  private boolean offerAll(GossipNeighbour to, PerScopeRecordIndex index, GossipEffects effects) {
    to.chargeWork(index.size());
    return index.entries(null, null).stream()
        .allMatch(entry -> neighbourhood.offerRequested(to, index, entry, true, effects));
  }

  void receive(GossipNeighbour from, GossipMessage.VersionListing listing, GossipEffects effects) {
    var scope = listing.scope();
    if (!mayCompare(from, scope, effects)) {
      return;
    }
    var remote = new TreeMap<Bytes, List<ListedRecord>>();
    for (var held : listing.records()) {
      remote.computeIfAbsent(held.slot(), _ -> new ArrayList<>()).add(held);
    }
    var missing = new ArrayList<Bytes>();
    var index = records.index(scope);
    for (var entry : entries(from, scope, listing.after(), listing.upTo())) {
      var listed = remote.remove(entry.slotHash());
      var difference = RecordSyncDecision.between(entry, listed);
      if (difference.missingRemotely() && index != null && neighbourhood.mayReceive(from, index)) {
        neighbourhood.offerRequested(from, index, entry, listing.records().isEmpty(), effects);
      }
      if (difference.missingLocally() && listed != null) {
        addMissing(from, entry.slotHash(), RecordSyncDecision.highest(listed), missing);
      }
    }
    remote.forEach(
        (slot, listed) -> addMissing(from, slot, RecordSyncDecision.highest(listed), missing));
    if (!missing.isEmpty()) {
      GossipMessageSplitter.pulls(scope, missing).forEach(pull -> reply(from, pull, effects));
    }
  }

  void receive(GossipNeighbour from, GossipMessage.Pull pull, GossipEffects effects) {
    from.chargeWork(pull.slots().size());
    var index = records.index(pull.scope());
    if (mayCompare(from, pull.scope(), effects)
        && index != null
        && neighbourhood.mayReceive(from, index)) {
      for (var slot : pull.slots()) {
        var entry = index.entry(slot);
        if (entry != null) {
          neighbourhood.offerRequested(from, index, entry, false, effects);
        }
      }
    }
  }

  /**
   * Returns whether this node replicates the scope and the neighbour is authorized to read it.
   * Otherwise records a rejection.
   */
  private boolean mayCompare(GossipNeighbour peer, ReplicationScope scope, GossipEffects effects) {
    boolean granted = neighbourhood.acl(peer).covers(scope);
    if (!granted || !replicated.covers(scope)) {
      effects.reject(
          peer.id(),
          granted ? GossipRejectionReason.NOT_SUBSCRIBED : GossipRejectionReason.NOT_GRANTED,
          scope.toString());
      return false;
    }
    return true;
  }

  private void reply(GossipNeighbour to, GossipMessage message, GossipEffects effects) {
    if (to.hasResponseBudget(effects.now) && neighbourhood.send(to, message, effects)) {
      to.chargeWork(DATAGRAM_COST);
      to.chargeResponse(0);
    }
  }

  private void addMissing(
      GossipNeighbour from, Bytes slot, RecordVersion version, List<Bytes> missing) {
    if (!rejected.contains(from.id(), slot, version)) {
      missing.add(slot);
    }
  }

  private void compareScope(
      GossipNeighbour peer, PerScopeRecordIndex index, GossipEffects effects) {
    int bits = HashBuckets.bits(index.size());
    sendBuckets(
        peer, index.scope(), bits, buckets(peer, index, bits, HashBuckets.Range.ALL), effects);
  }

  private void sendDigests(GossipNeighbour to, GossipEffects effects) {
    var sharedScopes = sharedScopes(to, HashBuckets.Range.ALL);
    if (!neighbourhood.members.sharedWith(to).isEmpty()) {
      // Lost revocations and removals must not wait until thousands of members have been compared.
      sharedScopes.stream()
          .filter(index ->
              index.scope() instanceof ReplicationScope.Fabric
                  || (index.scope() instanceof ReplicationScope.OfCommunity && index.size() > 2))
          .forEach(index -> compareScope(to, index, effects));
    }
    int bits = HashBuckets.bits(sharedScopes.size());
    if (bits == 0) {
      sendScopeDigests(to, HashBuckets.Range.ALL, effects);
    } else {
      sendBuckets(to, null, bits, scopeBuckets(sharedScopes, bits), effects);
    }
  }

  private void sendScopeDigests(
      GossipNeighbour to, HashBuckets.Range range, GossipEffects effects) {
    compareSome(
        GossipMessageSplitter.digests(range, sharedScopes(to, range)),
        AntiEntropyPhase.SCOPES,
        to,
        effects,
        message -> reply(to, message, effects));
  }

  /**
   * Sends bucket digests in several datagrams, starting with a random datagram. If the send budget
   * runs out early, successive exchanges therefore still cover different buckets.
   */
  private void sendBuckets(
      GossipNeighbour to,
      @Nullable ReplicationScope scope,
      int bits,
      long[] digests,
      GossipEffects effects) {
    var slices = GossipMessageSplitter.buckets(scope, bits, digests);
    Collections.rotate(slices, effects.random.nextInt(slices.size()));
    slices.forEach(slice -> reply(to, slice, effects));
  }

  private void sendListing(
      GossipNeighbour to,
      ReplicationScope scope,
      @Nullable Bytes after,
      @Nullable Bytes upTo,
      GossipEffects effects) {
    var entries = entries(to, scope, after, upTo);
    compareSome(
        GossipMessageSplitter.listing(scope, after, upTo, entries),
        AntiEntropyPhase.SLOTS,
        to,
        effects,
        slice -> reply(to, slice, effects));
  }

  private List<RecordIndexEntriesForKey> entries(
      GossipNeighbour peer, ReplicationScope scope, @Nullable Bytes after, @Nullable Bytes upTo) {
    var entries = records.entries(scope, after, upTo);
    peer.chargeWork(entries.size());
    return entries;
  }

  private static long[] buckets(
      GossipNeighbour peer, PerScopeRecordIndex index, int bits, HashBuckets.Range range) {
    peer.chargeWork(index.size());
    return index.buckets(bits, range);
  }

  /** Returns the range of hashes that the buckets in a message cover. */
  private static HashBuckets.Range rangeOf(GossipMessage.BucketDigests buckets) {
    int count = buckets.digests().size() / GossipMessage.SHORT_SIZE;
    return HashBuckets.range(buckets.bits(), buckets.first(), buckets.first() + count);
  }

  private static long[] scopeBuckets(List<PerScopeRecordIndex> indexes, int bits) {
    return HashBuckets.digests(
        bits, indexes, PerScopeRecordIndex::hash, GossipAntiEntropy::digestInput);
  }

  private static List<HashBuckets.Range> differing(
      GossipMessage.BucketDigests remote, long[] local) {
    return HashBuckets.differing(remote.bits(), local, remote.first(), remote.digests());
  }

  private static byte[] digestInput(PerScopeRecordIndex index) {
    return Bytes.ofLongs(index.hash(), index.digest().longAt(0), index.digest().longAt(Long.BYTES))
        .toArray();
  }

  /**
   * Returns the digest of the stored records in all scopes that both nodes replicate: the XOR of
   * the digests of the Service shards and of the other scopes.
   */
  private Bytes digest(GossipNeighbour peer) {
    return digest(peer, peer::chargeWork);
  }

  private Bytes digest(GossipNeighbour peer, IntConsumer charge) {
    var shared = neighbourhood.sharedScopes(peer);
    return peer.digest(
        records.revision(),
        () -> {
          charge.accept(shared.size());
          var parts =
              shared.stream()
                  .collect(Collectors.partitioningBy(each -> each.scope().isServiceShard()));
          var others = digestOf(parts.getOrDefault(false, List.of()));
          return xor(
              digestOf(parts.getOrDefault(true, List.of())),
              neighbourhood.members.addTo(others, peer, neighbourhood.revision()));
        });
  }

  private static Bytes digestOf(List<PerScopeRecordIndex> indexes) {
    var input = ByteBuffer.allocate(indexes.size() * (Long.BYTES + GossipMessage.HASH_SIZE));
    indexes.forEach(index -> index.digest().writeTo(input.putLong(index.hash())));
    var sum = Digests.sha256();
    sum.update(input.flip());
    return Sha256.truncated(sum);
  }

  private static Bytes xor(Bytes a, Bytes b) {
    return Bytes.ofLongs(a.longAt(0) ^ b.longAt(0), a.longAt(Long.BYTES) ^ b.longAt(Long.BYTES));
  }

  /**
   * Returns the indexes of the scopes in a range that both nodes replicate, ordered by scope hash.
   */
  private List<PerScopeRecordIndex> sharedScopes(GossipNeighbour peer, HashBuckets.Range range) {
    var shared =
        range.equals(HashBuckets.Range.ALL)
            ? neighbourhood.sharedScopes(peer)
            : neighbourhood.sharedScopes(peer, range);
    peer.chargeWork(shared.size());
    return neighbourhood.members.addTo(shared, peer, range);
  }

  private void recordComparison(GossipNeighbour peer, boolean equal) {
    if (equal) {
      confirmed = true;
      policySenders.remove(peer);
      replicated.caughtUp(peer::covers);
    }
    neighbourhood.recordComparison(peer, equal);
  }

  /**
   * Breaks the tie when both nodes send a summary in the same tick. Returns true if this node
   * should wait for the neighbour to continue the exchange.
   */
  private boolean shouldYield(
      GossipNeighbour peer, GossipMessage.Summary summary, GossipEffects effects) {
    return peer.hasOpenSummary(effects.tick) && digest(peer).compareTo(summary.digest()) > 0;
  }

  /**
   * Limits the exchanges per tick, so that an edge does not receive the same records from all its
   * neighbours at once.
   */
  private boolean mayExchange(GossipEffects effects) {
    if (exchangesTick != effects.tick) {
      exchangesTick = effects.tick;
      exchanges = 0;
    }
    return replicated.all() || exchanges++ < EXCHANGES_MAX;
  }

  private static @Nullable Long prefix(@Nullable Bytes bound) {
    return bound == null ? null : bound.longAt(0);
  }
}
