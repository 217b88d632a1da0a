// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.trust.TrustedFabricView.TrustedPayload;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The trusted node grants, among which no two share a fabric address or key or have overlapping pod
 * CIDRs. Published grants (claims) are accepted in priority order, skipping any that conflict with
 * an accepted grant. The result therefore does not depend on the order of arrival. Not modified
 * after it is shared.
 */
final class NodeGrantIndex {
  private PersistentSortedMap<RecordSubjectId, AuthorityRecordCandidate<NodeGrant>> claims =
      PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, AuthorityRecordCandidate<NodeGrant>> rejected =
      PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> trusted =
      PersistentSortedMap.empty();
  private PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> cloud =
      PersistentSortedMap.empty();
  private PersistentSortedMap<IpAddress, RecordSubjectId> addresses = PersistentSortedMap.empty();
  private PersistentSortedMap<RecordPublicKey, RecordSubjectId> recordKeys =
      PersistentSortedMap.empty();
  private PersistentSortedMap<IkeKey, RecordSubjectId> ikeKeys = PersistentSortedMap.empty();

  /**
   * The pod CIDRs of all trusted grants, except those nested in another CIDR of the same grant. The
   * keys are therefore disjoint.
   */
  private PersistentSortedMap<Cidr, RecordSubjectId> podCidrs = PersistentSortedMap.empty();

  private NodeGrantIndex() {}

  private NodeGrantIndex(NodeGrantIndex other) {
    claims = other.claims;
    rejected = other.rejected;
    trusted = other.trusted;
    cloud = other.cloud;
    addresses = other.addresses;
    recordKeys = other.recordKeys;
    ikeKeys = other.ikeKeys;
    podCidrs = other.podCidrs;
  }

  /**
   * Builds the index from published grants, at most one per node. If two grants conflict, only the
   * one with the higher priority is trusted.
   */
  static NodeGrantIndex of(Collection<AuthorityRecordCandidate<NodeGrant>> claims) {
    var all = new TreeMap<RecordSubjectId, AuthorityRecordCandidate<NodeGrant>>();
    var accepted = new TreeMap<RecordSubjectId, TrustedPayload<NodeGrant>>();
    var addresses = new TreeMap<IpAddress, RecordSubjectId>();
    var recordKeys = new TreeMap<RecordPublicKey, RecordSubjectId>();
    var ikeKeys = new TreeMap<IkeKey, RecordSubjectId>();
    var podCidrs = new TreeMap<Cidr, RecordSubjectId>();
    var grants = new NodeGrantIndex();
    // Mutable maps are faster to fill than persistent ones.
    for (var claim : claims.stream().sorted().toList()) {
      var node = claim.subject();
      var grant = claim.payload();
      all.put(node, claim);
      if (addresses.containsKey(grant.fabricAddress())
          || recordKeys.containsKey(grant.recordKey())
          || ikeKeys.containsKey(grant.ikeKey())
          || grant.podCidrs().stream()
              .anyMatch(cidr -> cidr.overlapIn(podCidrs.navigableKeySet()) != null)) {
        grants.rejected = grants.rejected.with(node, claim);
        continue;
      }
      var trusted = claim.toTrusted();
      accepted.put(node, trusted);
      grants.cloud = grants.cloud.with(node, isInCloud(grant) ? trusted : null);
      addresses.put(grant.fabricAddress(), node);
      recordKeys.put(grant.recordKey(), node);
      ikeKeys.put(grant.ikeKey(), node);
      outermostCidrs(grant).forEach(cidr -> podCidrs.put(cidr, node));
    }
    grants.claims = PersistentSortedMap.copyOf(all);
    grants.trusted = PersistentSortedMap.copyOf(accepted);
    grants.addresses = PersistentSortedMap.copyOf(addresses);
    grants.recordKeys = PersistentSortedMap.copyOf(recordKeys);
    grants.ikeKeys = PersistentSortedMap.copyOf(ikeKeys);
    grants.podCidrs = PersistentSortedMap.copyOf(podCidrs);
    return grants;
  }

  /**
   * Returns a new index after the published grants of some nodes changed. Usually there are no
   * conflicts, and only those entries are replaced. Otherwise the whole index is rebuilt.
   */
  NodeGrantIndex with(Map<RecordSubjectId, Optional<AuthorityRecordCandidate<NodeGrant>>> changes) {
    var next = new NodeGrantIndex(this);
    for (var change : changes.entrySet()) {
      var claim = change.getValue().orElse(null);
      if (!next.tryReplace(change.getKey(), claim)) {
        var all = new HashMap<>(claims);
        changes.forEach((subject, now) ->
            now.ifPresentOrElse(one -> all.put(subject, one), () -> all.remove(subject)));
        return of(all.values());
      }
    }
    return next;
  }

  /** Returns the nodes whose trusted grant was added, removed or modified. */
  List<RecordSubjectId> changedSince(NodeGrantIndex before) {
    return trusted.changedKeys(before.trusted);
  }

  /** Returns the nodes whose published grant, trusted or not, is for the key. */
  List<RecordSubjectId> claimantsOf(RecordPublicKey key) {
    return Stream.concat(
            Stream.ofNullable(recordKeys.get(key)),
            rejected.values().stream()
                .filter(claim -> claim.payload().recordKey().equals(key))
                .map(AuthorityRecordCandidate::subject))
        .toList();
  }

  @Nullable AuthorityRecordCandidate<NodeGrant> claim(RecordSubjectId node) {
    return claims.get(node);
  }

  PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> trusted() {
    return trusted;
  }

  PersistentSortedMap<RecordSubjectId, TrustedPayload<NodeGrant>> cloud() {
    return cloud;
  }

  @Nullable TrustedPayload<NodeGrant> trusted(RecordSubjectId node) {
    return trusted.get(node);
  }

  boolean isConnector(RecordSubjectId node) {
    var grant = trusted.get(node);
    return grant != null && grant.payload().isConnector();
  }

  /** Returns the record key of a connector, or null if the node is not a connector. */
  @Nullable RecordPublicKey connectorKey(RecordSubjectId node) {
    var grant = cloud.get(node);
    return grant != null && grant.payload().isConnector() ? grant.payload().recordKey() : null;
  }

  /** Returns whether the prefix contains a fabric address or overlaps a pod CIDR. */
  boolean usesAddressesIn(Cidr prefix) {
    var first = addresses.ceilingEntry(prefix.base());
    return (first != null && prefix.contains(first.getKey())) || overlapsAny(prefix);
  }

  @Nullable RecordSubjectId nodeAt(IpAddress address) {
    return addresses.get(address);
  }

  /**
   * Returns the only node whose pod CIDRs overlap the prefix, or null if there are none or several.
   */
  @Nullable RecordSubjectId podCidrOwner(Cidr prefix) {
    var before = podCidrs.floorEntry(prefix);
    if (before != null && before.getKey().contains(prefix)) {
      return before.getValue();
    }
    RecordSubjectId only = null;
    for (var each : podCidrs.tailMap(prefix).entrySet()) {
      if (!prefix.contains(each.getKey())) {
        break;
      }
      if (only != null && !only.equals(each.getValue())) {
        return null;
      }
      only = each.getValue();
    }
    return only;
  }

  @Nullable RecordSubjectId writerOf(RecordPublicKey key) {
    return recordKeys.get(key);
  }

  /**
   * Replaces the published grant of a node. Returns false if the old or new grant conflicts with
   * another node's grant, in which case the whole index must be rebuilt.
   */
  private boolean tryReplace(
      RecordSubjectId subject, @Nullable AuthorityRecordCandidate<NodeGrant> now) {
    var before = claims.get(subject);
    if (Objects.equals(before, now)) {
      return true;
    }
    if (before != null && !tryRemove(before)) {
      return false;
    }
    if (now != null) {
      if (conflictsWithAccepted(now) || conflictsWithRejected(now)) {
        return false;
      }
      claims = claims.with(subject, now);
      accept(now);
    }
    return true;
  }

  /**
   * Removes a published grant. Returns false if it had displaced a conflicting grant, which may now
   * be acceptable, so that the whole index must be rebuilt.
   */
  private boolean tryRemove(AuthorityRecordCandidate<NodeGrant> claim) {
    var subject = claim.subject();
    claims = claims.with(subject, null);
    if (rejected.containsKey(subject)) {
      rejected = rejected.with(subject, null);
      return true;
    }
    trusted = trusted.with(subject, null);
    cloud = cloud.with(subject, null);
    setOwner(claim.payload(), null);
    return !conflictsWithRejected(claim);
  }

  private void accept(AuthorityRecordCandidate<NodeGrant> claim) {
    var subject = claim.subject();
    var grant = claim.toTrusted();
    trusted = trusted.with(subject, grant);
    cloud = cloud.with(subject, isInCloud(grant.payload()) ? grant : null);
    setOwner(grant.payload(), subject);
  }

  private void setOwner(NodeGrant grant, @Nullable RecordSubjectId owner) {
    addresses = addresses.with(grant.fabricAddress(), owner);
    recordKeys = recordKeys.with(grant.recordKey(), owner);
    ikeKeys = ikeKeys.with(grant.ikeKey(), owner);
    for (var cidr : outermostCidrs(grant)) {
      podCidrs = podCidrs.with(cidr, owner);
    }
  }

  private static boolean isInCloud(NodeGrant grant) {
    return !grant.isEdge() || grant.isConnectorOrAuthority();
  }

  private boolean conflictsWithAccepted(AuthorityRecordCandidate<NodeGrant> claim) {
    var grant = claim.payload();
    return addresses.containsKey(grant.fabricAddress())
        || recordKeys.containsKey(grant.recordKey())
        || ikeKeys.containsKey(grant.ikeKey())
        || grant.podCidrs().stream().anyMatch(this::overlapsAny);
  }

  private boolean overlapsAny(Cidr cidr) {
    var before = podCidrs.floorEntry(cidr);
    var after = podCidrs.ceilingEntry(cidr);
    return (before != null && before.getKey().overlaps(cidr))
        || (after != null && after.getKey().overlaps(cidr));
  }

  private boolean conflictsWithRejected(AuthorityRecordCandidate<NodeGrant> claim) {
    return rejected.values().stream().anyMatch(other -> conflict(claim.payload(), other.payload()));
  }

  private static boolean conflict(NodeGrant a, NodeGrant b) {
    return a.fabricAddress().equals(b.fabricAddress())
        || a.recordKey().equals(b.recordKey())
        || a.ikeKey().equals(b.ikeKey())
        || a.podCidrs().stream().anyMatch(x -> x.overlapsAny(b.podCidrs()));
  }

  private static List<Cidr> outermostCidrs(NodeGrant grant) {
    var outermostCidrs = new ArrayList<Cidr>();
    for (var cidr : grant.podCidrs()) {
      if (outermostCidrs.isEmpty() || !outermostCidrs.getLast().contains(cidr)) {
        outermostCidrs.add(cidr);
      }
    }
    return outermostCidrs;
  }
}
