// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.IkeKey;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The trusted authorities and the revoked keys.
 *
 * <p>The root key signs the list of authorities. The root and all authorities can revoke keys, but
 * the root key cannot be revoked. An authority that is no longer trusted is revoked but remains
 * listed, so that the revocations that it issued stay valid, unless the root has revoked it as
 * {@linkplain Revocation#KEY_COMPROMISE compromised}.
 */
public final class TrustedAuthorities {
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  /** Orders records from newest to oldest version. */
  private static final Comparator<DecodedRecord> NEWEST_FIRST =
      Comparator.<DecodedRecord, RecordVersion>comparing(record -> record.header().version())
          .reversed()
          .thenComparing(DecodedRecord::subject);

  private final RecordPublicKey root;
  private final SortedSet<RecordPublicKey> authorities = new TreeSet<>();
  private final SortedSet<RecordPublicKey> revoked = new TreeSet<>();
  private final Set<RecordPublicKey> compromised = new HashSet<>();
  private final Set<IkeKey> revokedIkeKeys = new HashSet<>();

  private TrustedAuthorities(RecordPublicKey root) {
    this.root = root;
  }

  static TrustedAuthorities of(
      RecordPublicKey root, Map<ReplicationScope, List<DecodedRecord>> stored) {
    var trust = new TrustedAuthorities(root);
    var fabric = stored.getOrDefault(FABRIC, List.of());
    fabric.stream()
        .filter(record -> record.payload() instanceof TrustBundle)
        .filter(record -> record.writer().equals(root))
        .min(NEWEST_FIRST)
        .ifPresent(trust::applyBundle);
    for (var record : fabric) {
      if (record.payload() instanceof Revocation revocation
          && revocation.reason().equals(Revocation.KEY_COMPROMISE)
          && record.writer().equals(root)) {
        trust.compromised.add(revocation.revoked());
      }
    }
    fabric.forEach(trust::applyRevocation);
    return trust;
  }

  /** Returns the priority of a record, or null if its writer is not authorized to publish it. */
  @Nullable AuthorityPriority priority(DecodedRecord record) {
    var writer = record.writer();
    return isActiveAuthority(writer) ? new AuthorityPriority(writer.equals(root), writer) : null;
  }

  /**
   * Returns whether an authority's record is stored in the scope that its type requires, for
   * example a grant in the scope of its node. A grant must also be for a key that is neither
   * revoked nor an authority key.
   */
  boolean isValidClaim(DecodedRecord record) {
    var scope = record.header().scope();
    var subject = record.subject();
    return switch (record.payload()) {
      case FabricSettings _ -> scope.equals(FABRIC);
      case ClusterSetMembership _ -> scope.equals(FABRIC);
      case MemberClusterProfile _ ->
          scope.equals(new ReplicationScope.OfMemberCluster(subject.cluster()))
              && subject.equals(MemberClusterProfile.subject(subject.cluster()));
      case Community community -> scope.equals(new ReplicationScope.OfCommunity(community.name()));
      case NodeGrant grant ->
          scope.equals(new ReplicationScope.OfNode(subject))
              && !revoked.contains(grant.recordKey())
              && !isAuthority(grant.recordKey());
      default -> false;
    };
  }

  RecordPublicKey root() {
    return root;
  }

  boolean isAuthority(RecordPublicKey key) {
    return key.equals(root) || authorities.contains(key);
  }

  /** Returns whether the revocations that a key has signed are valid. */
  public boolean mayRevoke(RecordPublicKey key) {
    return key.equals(root) || (authorities.contains(key) && !compromised.contains(key));
  }

  boolean isRevoked(IkeKey key) {
    return revokedIkeKeys.contains(key);
  }

  Set<RecordPublicKey> revokedKeys() {
    return Collections.unmodifiableSet(revoked);
  }

  boolean isRevoked(RecordPublicKey key) {
    return revoked.contains(key);
  }

  /** Returns whether the key belongs to the root or to a listed authority that is not revoked. */
  public boolean isActiveAuthority(RecordPublicKey key) {
    return isAuthority(key) && !isRevoked(key);
  }

  /** Returns the keys of the root and of all unrevoked authorities, highest priority first. */
  public List<RecordPublicKey> activeAuthorities() {
    return Stream.concat(Stream.of(root), authorities.stream())
        .filter(this::isActiveAuthority)
        .toList();
  }

  /** Returns whether both objects list the same authorities, and trust the same of them. */
  public boolean sameAuthorities(TrustedAuthorities other) {
    return authorities.equals(other.authorities)
        && activeAuthorities().equals(other.activeAuthorities());
  }

  /** Returns the keys that were revoked since an earlier state. */
  public Set<RecordPublicKey> revokedSince(TrustedAuthorities before) {
    var since = new TreeSet<>(revoked);
    since.removeAll(before.revoked);
    return since;
  }

  /**
   * Returns the keys of nodes that were revoked since an earlier state, or null if the two states
   * differ in any other way.
   */
  @Nullable Set<RecordPublicKey> nodeKeysRevokedSince(TrustedAuthorities before) {
    return sameAuthorities(before) && revoked.containsAll(before.revoked)
        ? revokedSince(before)
        : null;
  }

  private void applyBundle(DecodedRecord bundle) {
    if (bundle.payload() instanceof TrustBundle payload) {
      authorities.addAll(payload.authorities());
      authorities.remove(root);
    }
  }

  private void applyRevocation(DecodedRecord record) {
    if (record.payload() instanceof Revocation payload && mayRevoke(record.writer())) {
      revoked.addAll(RevokedKeyExtractor.keys(record, payload));
      revoked.remove(root);
      if (payload.holder() != null) {
        revokedIkeKeys.add(payload.holder().ikeKey());
      }
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TrustedAuthorities that
        && root.equals(that.root)
        && authorities.equals(that.authorities)
        && revoked.equals(that.revoked)
        && compromised.equals(that.compromised)
        && revokedIkeKeys.equals(that.revokedIkeKeys);
  }

  @Override
  public int hashCode() {
    return revoked.hashCode();
  }
}
