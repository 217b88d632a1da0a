// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The trusted authorities, their constraints, and the revoked keys.
 *
 * <p>The root key signs the list of authorities. The root and all authorities can revoke keys, but
 * the root key cannot be revoked. An authority that is no longer trusted is revoked but remains
 * listed, so that the revocations that it issued stay valid.
 *
 * <p>A site authority can revoke a key only if the highest-priority grant for that key is within
 * its constraints. It cannot gain this right by issuing its own grant for the key, because a grant
 * from an unconstrained authority, or one with a proof of possession, has higher priority.
 */
public final class TrustedAuthorities {
    private static final Scope FABRIC = new Scope.Fabric();

    /** Orders records from newest to oldest version. */
    private static final Comparator<DecodedRecord> NEWEST_FIRST =
            Comparator.<DecodedRecord, RecordVersion>comparing(record -> record.header().version())
                    .reversed()
                    .thenComparing(record -> record.header().subject());

    private final RecordPublicKey root;
    private final Map<RecordPublicKey, AuthorityConstraints> authorities = new TreeMap<>();
    private final SortedSet<RecordPublicKey> revoked = new TreeSet<>();
    private final SortedSet<RecordPublicKey> revokedByAuthority = new TreeSet<>();
    private final Set<RecordPublicKey> contested = new HashSet<>();

    private TrustedAuthorities(RecordPublicKey root) {
        this.root = root;
    }

    static TrustedAuthorities of(RecordPublicKey root, Map<Scope, List<DecodedRecord>> stored) {
        var trust = new TrustedAuthorities(root);
        var fabric = stored.getOrDefault(FABRIC, List.of());
        fabric.stream()
                .filter(record -> record.payload() instanceof TrustBundle)
                .filter(record -> record.header().writer().equals(root))
                .min(NEWEST_FIRST)
                .ifPresent(trust::applyBundle);
        var constrained = trust.applyRevocations(fabric);
        if (!constrained.isEmpty()) {
            trust.applySiteRevocations(constrained, stored);
        }
        return trust;
    }

    /** Returns the priority of a record, or null if its writer is not authorized to publish it. */
    @Nullable AuthorityPriority priority(DecodedRecord record) {
        var writer = record.header().writer();
        if (revoked.contains(writer)) {
            return null;
        }
        return record.payload() instanceof NodeGrant grant
                ? priority(writer, grant)
                : unconstrained(writer);
    }

    /**
     * Returns whether an authority's record is stored in the scope that its type requires, for
     * example a grant in the scope of its node. A grant must also be for a key that is neither
     * revoked nor an authority key.
     */
    boolean isValidClaim(DecodedRecord record) {
        var scope = record.header().scope();
        var subject = record.header().subject();
        return switch (record.payload()) {
            case FabricSettings _ -> scope.equals(FABRIC);
            case ClusterSetMembership _ -> scope.equals(FABRIC);
            case MemberClusterProfile _ ->
                    scope.equals(new Scope.OfMemberCluster(subject.cluster()))
                            && subject.equals(MemberClusterProfile.subject(subject.cluster()));
            case Community community -> scope.equals(new Scope.OfCommunity(community.name()));
            case NodeGrant grant ->
                    scope.equals(new Scope.OfNode(subject))
                            && !revoked.contains(grant.recordKey())
                            && !isAuthority(grant.recordKey());
            default -> false;
        };
    }

    RecordPublicKey root() {
        return root;
    }

    boolean isAuthority(RecordPublicKey key) {
        return key.equals(root) || authorities.containsKey(key);
    }

    boolean isRevoked(RecordPublicKey key) {
        return revoked.contains(key);
    }

    /**
     * Returns whether the root or an unconstrained authority revoked the key. This depends only on
     * the {@code fabric} scope.
     */
    public boolean isRevokedByAuthority(RecordPublicKey key) {
        return revokedByAuthority.contains(key);
    }

    /**
     * Returns whether a site authority published a revocation for the key. The key's grant
     * determines whether that revocation is valid.
     */
    boolean isContested(RecordPublicKey key) {
        return contested.contains(key);
    }

    /** Returns whether the key belongs to the root or to a listed authority that is not revoked. */
    boolean isActiveAuthority(RecordPublicKey key) {
        return isAuthority(key) && !revokedByAuthority.contains(key);
    }

    /**
     * Returns whether the key belongs to the root or to an unconstrained authority that is not
     * revoked.
     */
    public boolean isUnconstrained(RecordPublicKey key) {
        return unconstrained(key) != null && !isRevoked(key);
    }

    /**
     * Returns the keys of the root and of all unconstrained, unrevoked authorities, highest
     * priority first.
     */
    public List<RecordPublicKey> unconstrained() {
        return Stream.concat(Stream.of(root), authorities.keySet().stream())
                .filter(this::isUnconstrained)
                .toList();
    }

    /** Returns whether both objects trust the same authorities with the same constraints. */
    public boolean sameAuthorities(TrustedAuthorities other) {
        return authorities.equals(other.authorities)
                && authorities.keySet().stream()
                        .allMatch(key -> isActiveAuthority(key) == other.isActiveAuthority(key));
    }

    /**
     * Returns the keys that the root or an unconstrained authority has revoked since an earlier
     * state.
     */
    public Set<RecordPublicKey> revokedSince(TrustedAuthorities before) {
        var since = new TreeSet<>(revokedByAuthority);
        since.removeAll(before.revokedByAuthority);
        return since;
    }

    /**
     * Returns the keys of nodes that any authority has revoked since an earlier state, or null if
     * the two states differ in any other way.
     */
    @Nullable Set<RecordPublicKey> nodeKeysRevokedSince(TrustedAuthorities before) {
        if (!sameAuthorities(before) || !revoked.containsAll(before.revoked)) {
            return null;
        }
        var since = new TreeSet<>(revoked);
        since.removeAll(before.revoked);
        return since;
    }

    /**
     * Returns whether any of the records is a grant for a key that a site authority tried to
     * revoke. Such a grant determines whether that revocation is valid, so trust must be recomputed
     * when it changes.
     */
    boolean dependsOn(Collection<DecodedRecord> records) {
        return !contested.isEmpty()
                && records.stream()
                        .anyMatch(record ->
                                record.payload() instanceof NodeGrant grant
                                        && contested.contains(grant.recordKey()));
    }

    private void applyBundle(DecodedRecord bundle) {
        if (bundle.payload() instanceof TrustBundle payload) {
            payload.authorities()
                    .forEach(authority -> authorities.put(authority.key(), authority.limits()));
            authorities.remove(root);
        }
    }

    /**
     * Applies the revocations from unconstrained writers and returns those from site authorities.
     */
    private List<DecodedRecord> applyRevocations(Collection<DecodedRecord> fabric) {
        var constrained = new ArrayList<DecodedRecord>();
        for (var record : fabric) {
            if (record.payload() instanceof Revocation payload) {
                for (var key : RevokedKeyExtractor.keys(record, payload)) {
                    if (!key.equals(root) && !applyRevocation(key, record.header().writer())) {
                        constrained.add(record);
                    }
                }
            }
        }
        return constrained;
    }

    /**
     * Applies the revocation of a key. Returns false if its validity depends on the constraints of
     * a site authority.
     */
    private boolean applyRevocation(RecordPublicKey key, RecordPublicKey writer) {
        if (unconstrained(writer) != null) {
            revoked.add(key);
            revokedByAuthority.add(key);
            return true;
        }
        boolean constrained = authorities.containsKey(writer) && !isAuthority(key);
        if (constrained) {
            contested.add(key);
        }
        return !constrained;
    }

    private void applySiteRevocations(
            List<DecodedRecord> revocations, Map<Scope, List<DecodedRecord>> stored) {
        var holders = new HashMap<RecordPublicKey, UnresolvedAuthorityPayload<NodeGrant>>();
        for (var scope : stored.values()) {
            for (var record : scope) {
                if (record.payload() instanceof NodeGrant grant
                        && contested.contains(grant.recordKey())) {
                    var header = record.header();
                    var priority = priority(header.writer(), grant);
                    if (priority != null
                            && header.scope().equals(new Scope.OfNode(header.subject()))) {
                        var claim =
                                new UnresolvedAuthorityPayload<>(
                                        priority, header.subject(), header.version(), grant);
                        holders.merge(
                                grant.recordKey(), claim, (a, b) -> a.compareTo(b) <= 0 ? a : b);
                    }
                }
            }
        }
        for (var record : revocations) {
            var constraints = authorities.get(record.header().writer());
            if (constraints != null && record.payload() instanceof Revocation payload) {
                for (var key : RevokedKeyExtractor.keys(record, payload)) {
                    var holder = holders.get(key);
                    if (holder != null && constraints.permits(holder.payload())) {
                        revoked.add(key);
                    }
                }
            }
        }
    }

    private @Nullable AuthorityPriority priority(RecordPublicKey writer, NodeGrant grant) {
        var constraints = authorities.get(writer);
        var priority =
                constraints instanceof AuthorityConstraints.LimitedToSites
                                && constraints.permits(grant)
                        ? new AuthorityPriority(AuthorityPriority.Level.SITE_AUTHORITY, writer)
                        : unconstrained(writer);
        return priority == null
                ? null
                : new AuthorityPriority(priority.level(), grant.possession().size() > 0, writer);
    }

    private @Nullable AuthorityPriority unconstrained(RecordPublicKey writer) {
        if (writer.equals(root)) {
            return new AuthorityPriority(AuthorityPriority.Level.ROOT, writer);
        }
        return authorities.get(writer) instanceof AuthorityConstraints.Unconstrained
                ? new AuthorityPriority(AuthorityPriority.Level.AUTHORITY, writer)
                : null;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TrustedAuthorities that
                && root.equals(that.root)
                && authorities.equals(that.authorities)
                && revoked.equals(that.revoked);
    }

    @Override
    public int hashCode() {
        return revoked.hashCode();
    }
}
