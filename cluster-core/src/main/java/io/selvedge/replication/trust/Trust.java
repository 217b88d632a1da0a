// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.AuthorityConstraints;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.model.Payload.TrustBundle;
import io.selvedge.model.RecordKey;
import io.selvedge.model.Scope;
import io.selvedge.model.Version;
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
 * <p>The root lists the authorities. The root and all authorities can revoke keys, but the root key cannot be revoked. A revocation stays valid if its writer is later revoked. An authority that is no longer trusted is therefore revoked but remains listed.
 * <p>A site authority can revoke a key only if the highest-priority grant for that key is within its constraints. Issuing its own grant for the key does not let it revoke a node of an unconstrained authority, or a node of another site authority whose grant has a proof of possession.
 */
public final class Trust {
    private static final Scope FABRIC = new Scope.Fabric();

    /**
     * Orders records from newest to oldest version.
     */
    private static final Comparator<DecodedRecord> NEWEST =
            Comparator.<DecodedRecord, Version>comparing(statement -> statement.header().version())
                    .reversed()
                    .thenComparing(statement -> statement.header().subject());

    private final RecordKey root;
    private final Map<RecordKey, AuthorityConstraints> authorities = new TreeMap<>();
    private final SortedSet<RecordKey> revoked = new TreeSet<>();
    private final SortedSet<RecordKey> revokedByAuthority = new TreeSet<>();
    private final Set<RecordKey> contested = new HashSet<>();

    private Trust(RecordKey root) {
        this.root = root;
    }

    static Trust of(RecordKey root, Map<Scope, List<DecodedRecord>> held) {
        var trust = new Trust(root);
        var fabric = held.getOrDefault(FABRIC, List.of());
        fabric.stream()
                .filter(statement -> statement.payload() instanceof TrustBundle)
                .filter(statement -> statement.header().writer().equals(root))
                .min(NEWEST)
                .ifPresent(trust::list);
        var limited = trust.takeRevocations(fabric);
        if (!limited.isEmpty()) {
            trust.takeLimited(limited, held);
        }
        return trust;
    }

    /**
     * Returns the priority of a record, or null if its writer is not authorized to publish it.
     */
    @Nullable AuthorityPriority rank(DecodedRecord statement) {
        var writer = statement.header().writer();
        if (revoked.contains(writer)) {
            return null;
        }
        return statement.payload() instanceof NodeGrant grant
                ? rank(writer, grant)
                : unlimited(writer);
    }

    /**
     * Returns whether an authority's record is in the correct scope. A grant must also be for a key that is neither revoked nor an authority key.
     */
    boolean fits(DecodedRecord statement) {
        var scope = statement.header().scope();
        var subject = statement.header().subject();
        return switch (statement.payload()) {
            case FabricSettings _ -> scope.equals(FABRIC);
            case Community community -> scope.equals(new Scope.OfCommunity(community.name()));
            case NodeGrant grant ->
                    scope.equals(new Scope.OfNode(subject))
                            && !revoked.contains(grant.recordKey())
                            && !isAuthority(grant.recordKey());
            default -> false;
        };
    }

    boolean isAuthority(RecordKey key) {
        return key.equals(root) || authorities.containsKey(key);
    }

    boolean isRevoked(RecordKey key) {
        return revoked.contains(key);
    }

    /**
     * Returns whether the root or an unconstrained authority revoked the key. This depends only on the {@code fabric} scope.
     */
    public boolean isRevokedByAuthority(RecordKey key) {
        return revokedByAuthority.contains(key);
    }

    /**
     * Returns whether a site authority published a revocation for the key. The key's grant determines whether that revocation is valid.
     */
    boolean isContested(RecordKey key) {
        return contested.contains(key);
    }

    /**
     * Returns whether the key belongs to the root or to a listed authority that is not revoked.
     */
    boolean isHeeded(RecordKey key) {
        return isAuthority(key) && !revokedByAuthority.contains(key);
    }

    /**
     * Returns whether the key belongs to the root or to an unconstrained authority that is not revoked.
     */
    public boolean isUnlimited(RecordKey key) {
        return unlimited(key) != null && !isRevoked(key);
    }

    /**
     * Returns the keys of the root and of all unconstrained, unrevoked authorities, highest priority first.
     */
    public List<RecordKey> unlimited() {
        return Stream.concat(Stream.of(root), authorities.keySet().stream())
                .filter(this::isUnlimited)
                .toList();
    }

    /**
     * Returns whether both objects trust the same authorities with the same constraints.
     */
    public boolean sameAuthorities(Trust other) {
        return authorities.equals(other.authorities)
                && authorities.keySet().stream()
                        .allMatch(key -> isHeeded(key) == other.isHeeded(key));
    }

    /**
     * Returns the keys that the root or an unconstrained authority has revoked since an earlier state.
     */
    public Set<RecordKey> revokedSince(Trust before) {
        var since = new TreeSet<>(revokedByAuthority);
        since.removeAll(before.revokedByAuthority);
        return since;
    }

    /**
     * Returns whether any of the records affects trust, because it grants a key that a site authority tried to revoke.
     */
    boolean hangsOn(Collection<DecodedRecord> statements) {
        return !contested.isEmpty()
                && statements.stream()
                        .anyMatch(statement ->
                                statement.payload() instanceof NodeGrant grant
                                        && contested.contains(grant.recordKey()));
    }

    private void list(DecodedRecord bundle) {
        if (bundle.payload() instanceof TrustBundle says) {
            says.authorities().forEach(one -> authorities.put(one.key(), one.limits()));
            authorities.remove(root);
        }
    }

    /**
     * Applies the revocations from unconstrained writers and returns those from site authorities.
     */
    private List<DecodedRecord> takeRevocations(Collection<DecodedRecord> fabric) {
        var limited = new ArrayList<DecodedRecord>();
        for (var statement : fabric) {
            if (statement.payload() instanceof Revocation says) {
                for (var key : Revocations.keys(statement, says)) {
                    if (!key.equals(root) && !take(key, statement.header().writer())) {
                        limited.add(statement);
                    }
                }
            }
        }
        return limited;
    }

    /**
     * Applies the revocation of a key. Returns false if its validity depends on the constraints of a site authority.
     */
    private boolean take(RecordKey key, RecordKey writer) {
        if (unlimited(writer) != null) {
            revoked.add(key);
            revokedByAuthority.add(key);
            return true;
        }
        boolean limited = authorities.containsKey(writer) && !isAuthority(key);
        if (limited) {
            contested.add(key);
        }
        return !limited;
    }

    private void takeLimited(
            List<DecodedRecord> revocations, Map<Scope, List<DecodedRecord>> held) {
        var holders = new HashMap<RecordKey, AuthorityClaim<NodeGrant>>();
        for (var scope : held.values()) {
            for (var statement : scope) {
                if (statement.payload() instanceof NodeGrant grant
                        && contested.contains(grant.recordKey())) {
                    var header = statement.header();
                    var rank = rank(header.writer(), grant);
                    if (rank != null && header.scope().equals(new Scope.OfNode(header.subject()))) {
                        var claim =
                                new AuthorityClaim<>(
                                        rank, header.subject(), header.version(), grant);
                        holders.merge(
                                grant.recordKey(), claim, (a, b) -> a.compareTo(b) <= 0 ? a : b);
                    }
                }
            }
        }
        for (var statement : revocations) {
            var limits = authorities.get(statement.header().writer());
            if (limits != null && statement.payload() instanceof Revocation says) {
                for (var key : Revocations.keys(statement, says)) {
                    var holder = holders.get(key);
                    if (holder != null && limits.permits(holder.payload())) {
                        revoked.add(key);
                    }
                }
            }
        }
    }

    private @Nullable AuthorityPriority rank(RecordKey writer, NodeGrant grant) {
        var limits = authorities.get(writer);
        var rank =
                limits instanceof AuthorityConstraints.OfSites && limits.permits(grant)
                        ? new AuthorityPriority(AuthorityPriority.Level.SITE_AUTHORITY, writer)
                        : unlimited(writer);
        return rank == null
                ? null
                : new AuthorityPriority(rank.level(), grant.possession().size() > 0, writer);
    }

    private @Nullable AuthorityPriority unlimited(RecordKey writer) {
        if (writer.equals(root)) {
            return new AuthorityPriority(AuthorityPriority.Level.ROOT, writer);
        }
        return authorities.get(writer) instanceof AuthorityConstraints.Everything
                ? new AuthorityPriority(AuthorityPriority.Level.AUTHORITY, writer)
                : null;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Trust that
                && root.equals(that.root)
                && authorities.equals(that.authorities)
                && revoked.equals(that.revoked);
    }

    @Override
    public int hashCode() {
        return revoked.hashCode();
    }
}
