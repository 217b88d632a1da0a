// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * An immutable table of the fabric addresses, pod CIDRs and keys that are allocated to nodes, which are identified by uid. The component names are stored in journal snapshots.
 *
 * @param fabricCidr the range that contains all fabric addresses
 * @param addresses the fabric address of each uid
 * @param given every fabric address that was ever allocated, with the uid of its owner
 * @param pods the allocated pod CIDRs, which never overlap, with their owners
 * @param podsByUid the allocated pod CIDRs, indexed by owner
 * @param claims the intent version of the latest pod CIDR claim of each uid
 * @param recordKeys every record key that was ever registered, with the uid of its owner, or an empty uid for a revoked key whose owner is unknown
 */
public record Allocations(
        Cidr fabricCidr,
        PSortedMap<String, IpAddress> addresses,
        PSortedMap<IpAddress, String> given,
        PSortedMap<Cidr, Pods> pods,
        PSortedMap<String, SortedSet<Cidr>> podsByUid,
        PSortedMap<String, IntentVersion> claims,
        PSortedMap<RecordKey, String> recordKeys,
        PSortedMap<IkeKey, String> ikeKeys) {
    /**
     * The placeholder owner of a revoked key whose node is unknown. No node has this uid.
     */
    public static final String NOBODY = "";

    /**
     * The owner of an allocated pod CIDR.
     *
     * @param forEver whether the CIDR came from a pod pool, in which case it is never reassigned to another node
     */
    public record Pods(String uid, boolean forEver) {}

    public Allocations(Cidr fabricCidr) {
        this(
                fabricCidr,
                TreePMap.empty(),
                TreePMap.empty(),
                TreePMap.empty(),
                TreePMap.empty(),
                TreePMap.empty(),
                TreePMap.empty(),
                TreePMap.empty());
    }

    public Allocations withAddress(String uid, IpAddress address) {
        if (addresses.containsKey(uid) || given.containsKey(address)) {
            throw new IllegalArgumentException("cannot allocate fabric address " + address + ": the address or the node is already assigned");
        }
        return new Allocations(
                fabricCidr,
                addresses.plus(uid, address),
                given.plus(address, uid),
                pods,
                podsByUid,
                claims,
                recordKeys,
                ikeKeys);
    }

    public Allocations withPods(String uid, Collection<Cidr> cidrs, boolean forEver) {
        var more = pods;
        var own = new TreeSet<>(podsByUid.getOrDefault(uid, new TreeSet<>()));
        for (var cidr : widest(cidrs)) {
            if (overlapping(more, cidr) != null) {
                throw new IllegalArgumentException("pod CIDR " + cidr + " overlaps a CIDR that is already allocated");
            }
            more = more.plus(cidr, new Pods(uid, forEver));
            own.add(cidr);
        }
        return with(more, podsByUid.plus(uid, own));
    }

    private Allocations with(
            PSortedMap<Cidr, Pods> nowPods, PSortedMap<String, SortedSet<Cidr>> nowByUid) {
        return new Allocations(
                fabricCidr, addresses, given, nowPods, nowByUid, claims, recordKeys, ikeKeys);
    }

    /**
     * Releases the pod CIDRs that a node claimed in its manifest. Pod CIDRs from pools remain allocated.
     */
    public Allocations withoutClaims(String uid) {
        var fewer = pods;
        for (var cidr : podsOf(uid, false)) {
            fewer = fewer.minus(cidr);
        }
        var own = podsOf(uid, true);
        return with(fewer, podsByUid.plus(uid, own));
    }

    /**
     * Replaces the pod CIDRs that a node claims in its manifest with the given CIDRs.
     */
    public Allocations claimed(String uid, IntentVersion mandate, Collection<Cidr> cidrs) {
        var next = withoutClaims(uid).withPods(uid, cidrs, false);
        return new Allocations(
                fabricCidr,
                addresses,
                given,
                next.pods(),
                next.podsByUid(),
                claims.plus(uid, mandate),
                recordKeys,
                ikeKeys);
    }

    public Allocations withKeys(String uid, NodeKeys keys) {
        return new Allocations(
                fabricCidr,
                addresses,
                given,
                pods,
                podsByUid,
                claims,
                recordKeys.plus(keys.recordKey(), uid),
                ikeKeys.plus(keys.ikeKey(), uid));
    }

    public Allocations withSpent(RecordKey key) {
        return new Allocations(
                fabricCidr,
                addresses,
                given,
                pods,
                podsByUid,
                claims,
                recordKeys.plus(key, NOBODY),
                ikeKeys);
    }

    /**
     * Returns the fabric address that follows the highest allocated address, or null if the fabric CIDR is exhausted.
     */
    public @Nullable IpAddress nextAddress(long first) {
        long next = given.isEmpty() ? first : Math.max(first, fabricCidr.index(last()) + 1);
        // The last address of a prefix is the broadcast address.
        return next < fabricCidr.blocks(fabricCidr.base().bits()) - 1
                ? fabricCidr.address(next)
                : null;
    }

    private IpAddress last() {
        return given.lastKey();
    }

    /**
     * Returns the next free pod CIDR of a pool, or null if the pool is exhausted. The result follows all CIDRs already allocated from the pool and overlaps no other pod CIDR.
     */
    public @Nullable Cidr nextPods(Cidr pool, int maskSize) {
        long next = 0;
        for (var last = pods.floorKey(end(pool)); last != null; last = pods.lowerKey(last)) {
            var holder = pods.get(last);
            if (!pool.contains(last)) {
                break;
            }
            if (holder != null && holder.forEver()) {
                next = pool.blockIndex(maskSize, end(last).base()) + 1;
                break;
            }
        }
        for (; next < pool.blocks(maskSize); next++) {
            var candidate = pool.block(maskSize, next);
            if (overlapping(pods, candidate) == null) {
                return candidate;
            }
        }
        return null;
    }

    /**
     * Returns the pod CIDRs of a node: those allocated from pools if the flag is true, otherwise those claimed in its manifest.
     */
    public SortedSet<Cidr> podsOf(String uid, boolean forEver) {
        var own = new TreeSet<>(podsByUid.getOrDefault(uid, new TreeSet<>()));
        own.removeIf(cidr -> !new Pods(uid, forEver).equals(pods.get(cidr)));
        return own;
    }

    /**
     * Returns the allocated pod CIDRs that overlap the given CIDR, with their owners.
     */
    public SortedMap<Cidr, Pods> sharers(Cidr cidr) {
        var sharers = new TreeMap<Cidr, Pods>();
        var around = pods.floorEntry(cidr);
        if (around != null && around.getKey().overlaps(cidr)) {
            sharers.put(around.getKey(), around.getValue());
        }
        for (var within : pods.tailMap(cidr, false).entrySet()) {
            if (!cidr.contains(within.getKey())) {
                break;
            }
            sharers.put(within.getKey(), within.getValue());
        }
        return sharers;
    }

/**
     * Returns the given CIDRs in order, without any CIDR that is contained in another.
     */
    public static List<Cidr> widest(Collection<Cidr> cidrs) {
        var widest = new ArrayList<Cidr>();
        for (var cidr : new TreeSet<>(cidrs)) {
            if (widest.isEmpty() || !widest.getLast().contains(cidr)) {
                widest.add(cidr);
            }
        }
        return widest;
    }

    private static @Nullable Cidr overlapping(PSortedMap<Cidr, Pods> pods, Cidr cidr) {
        var before = pods.floorKey(cidr);
        if (before != null && before.overlaps(cidr)) {
            return before;
        }
        var after = pods.ceilingKey(cidr);
        return after != null && after.overlaps(cidr) ? after : null;
    }

    private static Cidr end(Cidr cidr) {
        int bits = cidr.base().bits();
        byte[] last = cidr.base().bytes().toArray();
        for (int bit = cidr.length(); bit < bits; bit++) {
            last[bit / 8] |= (byte) (0x80 >> (bit % 8));
        }
        return new Cidr(IpAddress.of(last), bits);
    }
}
