// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.gossip;

import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.ratelimit.BoundedCache;
import io.selvedge.replication.index.HashBuckets;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.index.PerScopeRecordIndex;
import io.selvedge.replication.index.ReplicationScopeHashSet;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.trust.ReplicationSubscriptions;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The scopes that two neighbours share because one of them announces {@link
 * ReplicationSubscriptions#MEMBERS} instead of thousands of scopes. Both derive them from the
 * records of their common Communities, which they compare like any other scope. The hashes and the
 * digest of a Community's members are computed once for all neighbours.
 */
final class CommunityMemberScopes {
  static final long MEMBERS = ReplicationScopeHashSet.hash(ReplicationSubscriptions.MEMBERS);

  /** A member's scope costs less than a listed one, because it needs no check of permissions. */
  private static final int SCOPES_PER_WORK_UNIT = 8;

  private final IndexedRecordSet records;
  private final ReplicationScopeTracker replicated;
  private final BoundedCache<String, Hashed> hashed = new BoundedCache<>(256);
  private final Map<String, Bytes> digests = new HashMap<>();
  private long digestsRevision;
  private Function<RecordSubjectId, List<Community>> communities = _ -> List.of();

  private record Hashed(Community community, ReplicationScopeHashSet scopes) {}

  CommunityMemberScopes(IndexedRecordSet records, ReplicationScopeTracker replicated) {
    this.records = records;
    this.replicated = replicated;
  }

  void setCommunities(Function<RecordSubjectId, List<Community>> common) {
    communities = common;
  }

  List<Community> sharedWith(GossipNeighbour peer) {
    return peer.announced().contains(MEMBERS) || replicated.hashes().contains(MEMBERS)
        ? communities.apply(peer.id())
        : List.of();
  }

  boolean covers(GossipNeighbour peer, ReplicationScope scope) {
    return scope instanceof ReplicationScope.OfNode(var node)
        && Community.anyLists(sharedWith(peer), node);
  }

  /** Returns the listed scopes of a range together with those of the members, ordered by hash. */
  List<PerScopeRecordIndex> addTo(
      List<PerScopeRecordIndex> listed, GossipNeighbour peer, HashBuckets.Range range) {
    var shared = sharedWith(peer);
    if (shared.isEmpty()) {
      return listed;
    }
    var all = new TreeSet<>(PerScopeRecordIndex.BY_HASH);
    all.addAll(listed);
    shared.forEach(each -> peer.chargeWork(visit(each, range, all::add) / SCOPES_PER_WORK_UNIT));
    return List.copyOf(all);
  }

  /** Returns the XOR of a digest and those of the members, which are cached for a revision. */
  Bytes addTo(Bytes listed, GossipNeighbour peer, long revision) {
    if (digestsRevision != revision) {
      digestsRevision = revision;
      digests.clear();
    }
    var all = listed;
    for (var community : sharedWith(peer)) {
      var own = digests.computeIfAbsent(community.name(), _ -> digest(community));
      all =
          Bytes.ofLongs(
              all.longAt(0) ^ own.longAt(0), all.longAt(Long.BYTES) ^ own.longAt(Long.BYTES));
    }
    return all;
  }

  private Bytes digest(Community community) {
    var sum = Digests.sha256();
    // Without the name, two Communities with the same members would cancel each other.
    sum.update(community.name().getBytes(StandardCharsets.UTF_8));
    visit(community, HashBuckets.Range.ALL, index -> sum.update(index.digest().toArray()));
    return Sha256.truncated(sum);
  }

  /** Visits the members' scopes that have records, and returns the number of members in range. */
  @SuppressWarnings("ReferenceEquality") // a view retains the object until the Community changes
  private int visit(
      Community community, HashBuckets.Range range, Consumer<PerScopeRecordIndex> visitor) {
    var known = hashed.get(community.name());
    if (known == null || known.community() != community) {
      var scopes = community.members().stream().map(ReplicationScope.OfNode::new).toList();
      known = new Hashed(community, ReplicationScopeHashSet.of(scopes));
      hashed.put(community.name(), known);
    }
    var hashes = known.scopes().range(range);
    Arrays.stream(hashes).mapToObj(records::index).filter(Objects::nonNull).forEach(visitor);
    return hashes.length;
  }
}
