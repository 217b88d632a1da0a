// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View.Trusted;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The trusted node grants, among which no two share a fabric address or key or have overlapping pod
 * CIDRs. Published grants (claims) are accepted in priority order, skipping any that conflict with
 * an accepted grant. The result therefore does not depend on the order of arrival. Not modified
 * after it is shared.
 */
final class GrantIndex {
    private final Map<Subject, AuthorizedPayload<NodeGrant>> claims;
    private final Map<Subject, AuthorizedPayload<NodeGrant>> rejected;
    private final TreeMap<Subject, Trusted<NodeGrant>> trusted;
    private final Map<IpAddress, Subject> addresses;
    private final Map<RecordPublicKey, Subject> recordKeys;
    private final Map<IkeKey, Subject> ikeKeys;

    /**
     * The pod CIDRs of all trusted grants, except those nested in another CIDR of the same grant.
     * The keys are therefore disjoint.
     */
    private final TreeMap<Cidr, Subject> podCidrs;

    private GrantIndex() {
        claims = new HashMap<>();
        rejected = new TreeMap<>();
        trusted = new TreeMap<>();
        addresses = new HashMap<>();
        recordKeys = new HashMap<>();
        ikeKeys = new HashMap<>();
        podCidrs = new TreeMap<>();
    }

    private GrantIndex(GrantIndex other) {
        claims = new HashMap<>(other.claims);
        rejected = new TreeMap<>(other.rejected);
        trusted = new TreeMap<>(other.trusted);
        addresses = new HashMap<>(other.addresses);
        recordKeys = new HashMap<>(other.recordKeys);
        ikeKeys = new HashMap<>(other.ikeKeys);
        podCidrs = new TreeMap<>(other.podCidrs);
    }

    /**
     * Builds the index from published grants, at most one per node. If two grants conflict, only
     * the one with the higher priority is trusted.
     */
    static GrantIndex of(Collection<AuthorizedPayload<NodeGrant>> claims) {
        var grants = new GrantIndex();
        claims.stream()
                .sorted()
                .forEach(claim -> {
                    grants.claims.put(claim.subject(), claim);
                    if (grants.conflictsWithAccepted(claim)) {
                        grants.rejected.put(claim.subject(), claim);
                    } else {
                        grants.accept(claim);
                    }
                });
        return grants;
    }

    /**
     * Returns a new index after the published grants of some nodes changed. Usually there are no
     * conflicts, and only those entries are replaced. Otherwise the whole index is rebuilt.
     */
    GrantIndex with(Map<Subject, Optional<AuthorizedPayload<NodeGrant>>> changes) {
        var next = new GrantIndex(this);
        for (var change : changes.entrySet()) {
            var claim = change.getValue().orElse(null);
            if (!next.tryReplace(change.getKey(), claim)) {
                var all = new HashMap<>(claims);
                changes.forEach((subject, now) ->
                        now.ifPresentOrElse(
                                one -> all.put(subject, one), () -> all.remove(subject)));
                return of(all.values());
            }
        }
        return next;
    }

    /** Returns the nodes whose trusted grant was added, removed or modified. */
    SortedSet<Subject> changedSince(GrantIndex before) {
        return SortedMapDiff.differing(before.trusted, trusted);
    }

    @Nullable AuthorizedPayload<NodeGrant> claim(Subject node) {
        return claims.get(node);
    }

    SortedMap<Subject, Trusted<NodeGrant>> trusted() {
        return Collections.unmodifiableSortedMap(trusted);
    }

    @Nullable Trusted<NodeGrant> trusted(Subject node) {
        return trusted.get(node);
    }

    boolean isConnector(Subject node) {
        var grant = trusted.get(node);
        return grant != null && grant.payload().isConnector();
    }

    @Nullable Subject nodeAt(IpAddress address) {
        return addresses.get(address);
    }

    /**
     * Returns the only node whose pod CIDRs overlap the prefix, or null if there are none or
     * several.
     */
    @Nullable Subject podCidrOwner(Cidr prefix) {
        var before = podCidrs.lowerEntry(prefix);
        if (before != null && before.getKey().contains(prefix)) {
            return before.getValue();
        }
        Subject only = null;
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

    @Nullable Subject writerOf(RecordPublicKey key) {
        return recordKeys.get(key);
    }

    /**
     * Replaces the published grant of a node. Returns false if the old or new grant conflicts with
     * another node's grant, in which case the whole index must be rebuilt.
     */
    private boolean tryReplace(Subject subject, @Nullable AuthorizedPayload<NodeGrant> now) {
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
            claims.put(subject, now);
            accept(now);
        }
        return true;
    }

    /**
     * Removes a published grant. Returns false if it had displaced a conflicting grant, which may
     * now be acceptable, so that the whole index must be rebuilt.
     */
    private boolean tryRemove(AuthorizedPayload<NodeGrant> claim) {
        var subject = claim.subject();
        claims.remove(subject);
        if (rejected.remove(subject) != null) {
            return true;
        }
        var grant = claim.payload();
        trusted.remove(subject);
        addresses.remove(grant.fabricAddress());
        recordKeys.remove(grant.recordKey());
        ikeKeys.remove(grant.ikeKey());
        outermostCidrs(grant).forEach(podCidrs::remove);
        return !conflictsWithRejected(claim);
    }

    private void accept(AuthorizedPayload<NodeGrant> claim) {
        var subject = claim.subject();
        var grant = claim.payload();
        trusted.put(subject, claim.toTrusted());
        addresses.put(grant.fabricAddress(), subject);
        recordKeys.put(grant.recordKey(), subject);
        ikeKeys.put(grant.ikeKey(), subject);
        outermostCidrs(grant).forEach(cidr -> podCidrs.put(cidr, subject));
    }

    private boolean conflictsWithAccepted(AuthorizedPayload<NodeGrant> claim) {
        var grant = claim.payload();
        return addresses.containsKey(grant.fabricAddress())
                || recordKeys.containsKey(grant.recordKey())
                || ikeKeys.containsKey(grant.ikeKey())
                || grant.podCidrs().stream().anyMatch(this::overlapsAny);
    }

    private boolean overlapsAny(Cidr cidr) {
        var before = podCidrs.floorKey(cidr);
        var after = podCidrs.ceilingKey(cidr);
        return (before != null && before.overlaps(cidr)) || (after != null && after.overlaps(cidr));
    }

    private boolean conflictsWithRejected(AuthorizedPayload<NodeGrant> claim) {
        return rejected.values().stream()
                .anyMatch(other -> conflict(claim.payload(), other.payload()));
    }

    private static boolean conflict(NodeGrant a, NodeGrant b) {
        return a.fabricAddress().equals(b.fabricAddress())
                || a.recordKey().equals(b.recordKey())
                || a.ikeKey().equals(b.ikeKey())
                || a.podCidrs().stream().anyMatch(x -> b.podCidrs().stream().anyMatch(x::overlaps));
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
