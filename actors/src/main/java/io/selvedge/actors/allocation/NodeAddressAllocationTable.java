// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/**
 * An immutable table of the fabric addresses, pod CIDRs and keys that are allocated to nodes, which
 * are identified by uid. The component names are stored in journal snapshots.
 *
 * @param fabricCidr the range that contains all fabric addresses
 * @param addresses the fabric address of each uid
 * @param addressOwners every fabric address that was ever allocated, with the uid of its owner
 * @param pods the allocated pod CIDRs, which never overlap, with their owners
 * @param podsByUid the allocated pod CIDRs, indexed by owner
 * @param claims the intent version of the latest pod CIDR claim of each uid
 * @param recordKeys every record key that was ever registered, with the uid of its owner, or an
 *     empty uid for a revoked key whose owner is unknown
 */
public record NodeAddressAllocationTable(
    Cidr fabricCidr,
    PSortedMap<String, IpAddress> addresses,
    PSortedMap<IpAddress, String> addressOwners,
    PSortedMap<Cidr, PodCidrOwner> pods,
    PSortedMap<String, SortedSet<Cidr>> podsByUid,
    PSortedMap<String, IntentVersion> claims,
    PSortedMap<RecordPublicKey, String> recordKeys,
    PSortedMap<IkeKey, String> ikeKeys) {
  /** The placeholder owner of a revoked key whose node is unknown. No node has this uid. */
  public static final String NO_OWNER = "";

  /**
   * The owner of an allocated pod CIDR.
   *
   * @param fromPool whether the CIDR came from a pod pool, in which case it is never reassigned to
   *     another node
   */
  public record PodCidrOwner(String uid, boolean fromPool) {}

  public NodeAddressAllocationTable(Cidr fabricCidr) {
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

  public NodeAddressAllocationTable withAddress(String uid, IpAddress address) {
    if (addresses.containsKey(uid) || addressOwners.containsKey(address)) {
      throw new IllegalArgumentException(
          "cannot allocate fabric address "
              + address
              + ": the address or the node is already assigned");
    }
    return new NodeAddressAllocationTable(
        fabricCidr,
        addresses.plus(uid, address),
        addressOwners.plus(address, uid),
        pods,
        podsByUid,
        claims,
        recordKeys,
        ikeKeys);
  }

  public NodeAddressAllocationTable withPods(String uid, Collection<Cidr> cidrs, boolean fromPool) {
    var more = pods;
    var own = new TreeSet<>(podsByUid.getOrDefault(uid, new TreeSet<>()));
    for (var cidr : Cidr.widest(cidrs)) {
      if (overlapping(more, cidr) != null) {
        throw new IllegalArgumentException(
            "pod CIDR " + cidr + " overlaps a CIDR that is already allocated");
      }
      more = more.plus(cidr, new PodCidrOwner(uid, fromPool));
      own.add(cidr);
    }
    return with(more, podsByUid.plus(uid, own));
  }

  private NodeAddressAllocationTable with(
      PSortedMap<Cidr, PodCidrOwner> newPods, PSortedMap<String, SortedSet<Cidr>> newByUid) {
    return new NodeAddressAllocationTable(
        fabricCidr, addresses, addressOwners, newPods, newByUid, claims, recordKeys, ikeKeys);
  }

  /**
   * Releases the pod CIDRs that are listed in a node's manifest. Pod CIDRs that were allocated to
   * the node from a pod pool remain allocated.
   */
  public NodeAddressAllocationTable withoutClaims(String uid) {
    var fewer = pods;
    for (var cidr : podsOf(uid, false)) {
      fewer = fewer.minus(cidr);
    }
    var own = podsOf(uid, true);
    return with(fewer, podsByUid.plus(uid, own));
  }

  /**
   * Replaces the pod CIDRs that were allocated from a node's manifest with the given CIDRs.
   *
   * @throws IllegalArgumentException if a CIDR overlaps another allocated pod CIDR
   */
  public NodeAddressAllocationTable withClaims(
      String uid, IntentVersion version, Collection<Cidr> cidrs) {
    var next = withoutClaims(uid).withPods(uid, cidrs, false);
    return new NodeAddressAllocationTable(
        fabricCidr,
        addresses,
        addressOwners,
        next.pods(),
        next.podsByUid(),
        claims.plus(uid, version),
        recordKeys,
        ikeKeys);
  }

  public NodeAddressAllocationTable withKeys(String uid, NodeKeys keys) {
    return new NodeAddressAllocationTable(
        fabricCidr,
        addresses,
        addressOwners,
        pods,
        podsByUid,
        claims,
        recordKeys.plus(keys.recordKey(), uid),
        ikeKeys.plus(keys.ikeKey(), uid));
  }

  public NodeAddressAllocationTable withRevokedKey(RecordPublicKey key) {
    return new NodeAddressAllocationTable(
        fabricCidr,
        addresses,
        addressOwners,
        pods,
        podsByUid,
        claims,
        recordKeys.plus(key, NO_OWNER),
        ikeKeys);
  }

  /**
   * Returns the fabric address that follows the highest allocated address, or null if the fabric
   * CIDR is exhausted.
   *
   * @param first the lowest host number to allocate within the fabric CIDR
   */
  public @Nullable IpAddress nextAddress(long first) {
    long next =
        addressOwners.isEmpty()
            ? first
            : Math.max(first, fabricCidr.index(addressOwners.lastKey()) + 1);
    // The last address of a prefix is the broadcast address.
    return next < fabricCidr.blocks(fabricCidr.base().bits()) - 1 ? fabricCidr.address(next) : null;
  }

  /**
   * Returns the next free pod CIDR of a pool, or null if the pool is exhausted. The result follows
   * all CIDRs already allocated from the pool and overlaps no other pod CIDR.
   */
  public @Nullable Cidr nextPods(Cidr pool, int maskSize) {
    long next = 0;
    for (var last = pods.floorKey(lastAddress(pool)); last != null; last = pods.lowerKey(last)) {
      var owner = pods.get(last);
      if (!pool.contains(last)) {
        break;
      }
      if (owner != null && owner.fromPool()) {
        next = pool.blockIndex(maskSize, lastAddress(last).base()) + 1;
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
   * Returns the pod CIDRs that a node got from pod pools if {@code fromPool} is true, and otherwise
   * the pod CIDRs from its manifest.
   */
  public SortedSet<Cidr> podsOf(String uid, boolean fromPool) {
    var own = new TreeSet<>(podsByUid.getOrDefault(uid, new TreeSet<>()));
    own.removeIf(cidr -> !new PodCidrOwner(uid, fromPool).equals(pods.get(cidr)));
    return own;
  }

  /** Returns the allocated pod CIDRs that overlap the given CIDR, with their owners. */
  public SortedMap<Cidr, PodCidrOwner> overlappingPods(Cidr cidr) {
    var overlappingPods = new TreeMap<Cidr, PodCidrOwner>();
    var around = pods.floorEntry(cidr);
    if (around != null && around.getKey().overlaps(cidr)) {
      overlappingPods.put(around.getKey(), around.getValue());
    }
    for (var within : pods.tailMap(cidr, false).entrySet()) {
      if (!cidr.contains(within.getKey())) {
        break;
      }
      overlappingPods.put(within.getKey(), within.getValue());
    }
    return overlappingPods;
  }

  private static @Nullable Cidr overlapping(PSortedMap<Cidr, PodCidrOwner> pods, Cidr cidr) {
    return cidr.overlapIn(pods.navigableKeySet());
  }

  private static Cidr lastAddress(Cidr cidr) {
    int bits = cidr.base().bits();
    byte[] last = cidr.base().bytes().toArray();
    for (int bit = cidr.length(); bit < bits; bit++) {
      last[bit / 8] |= (byte) (0x80 >> (bit % 8));
    }
    return new Cidr(IpAddress.of(last), bits);
  }
}
