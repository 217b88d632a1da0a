// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.math.BigInteger;
import java.util.Collection;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** An IPv4 or IPv6 address prefix in CIDR notation. The host bits are always zero. */
public record Cidr(IpAddress base, int length) implements Comparable<Cidr>, IpAddressOrCidr {
  /**
   * The number of low-order address bits within which the health probe address is chosen. The limit
   * places the address near the start of a large IPv6 prefix.
   */
  private static final int PROBE_BITS = 16;

  private static final int PROBE_BITS_MIN = 3;

  public Cidr {
    if (length < 0 || length > base.bits()) {
      throw new IllegalArgumentException(
          "the prefix length for "
              + base
              + " must be between 0 and "
              + base.bits()
              + ", got "
              + length);
    }
    if (!masked(base, length).equals(base)) {
      throw new IllegalArgumentException(
          "'%s/%d' has host bits set; write %s/%d"
              .formatted(base, length, masked(base, length), length));
    }
  }

  /**
   * Parses a prefix such as {@code 10.244.1.0/24}.
   *
   * @throws IllegalArgumentException if the text is malformed or has host bits set
   */
  public static Cidr parse(String text) {
    int slash = text.indexOf('/');
    if (slash < 0) {
      throw new IllegalArgumentException("'" + text + "' is not a CIDR; write it as 10.244.1.0/24");
    }
    int length;
    try {
      length = Integer.parseInt(text.substring(slash + 1));
    } catch (NumberFormatException notANumber) {
      throw new IllegalArgumentException("'" + text + "' is not a CIDR; write it as 10.244.1.0/24");
    }
    return new Cidr(IpAddress.parse(text.substring(0, slash)), length);
  }

  /** Returns the prefix of the given length that contains the address. */
  public static Cidr of(IpAddress address, int length) {
    return new Cidr(masked(address, length), length);
  }

  @Override
  public boolean isV6() {
    return base.isV6();
  }

  public boolean contains(IpAddress address) {
    return address.isV6() == isV6() && masked(address, length).equals(base);
  }

  public boolean contains(Cidr other) {
    return other.length >= length && contains(other.base);
  }

  public boolean overlaps(Cidr other) {
    return contains(other) || other.contains(this);
  }

  /** Returns whether this CIDR overlaps at least one of the others. */
  public boolean overlapsAny(Collection<Cidr> others) {
    return others.stream().anyMatch(this::overlaps);
  }

  /** Returns whether one of the others contains this whole CIDR. */
  public boolean isWithin(Collection<Cidr> others) {
    return others.stream().anyMatch(other -> other.contains(this));
  }

  /** Returns a prefix that overlaps this prefix, or null. The set must have no overlaps. */
  public @Nullable Cidr overlapIn(NavigableSet<Cidr> disjoint) {
    var below = disjoint.floor(this);
    if (below != null && overlaps(below)) {
      return below;
    }
    var above = disjoint.ceiling(this);
    return above != null && overlaps(above) ? above : null;
  }

  /** Returns the intersection of two sets of prefixes. */
  public static SortedSet<Cidr> intersection(SortedSet<Cidr> left, SortedSet<Cidr> right) {
    var intersection = new TreeSet<Cidr>();
    for (var prefix : left) {
      right.stream()
          .filter(prefix::overlaps)
          .forEach(other -> intersection.add(prefix.contains(other) ? other : prefix));
    }
    return intersection;
  }

  /** Returns the smallest set of prefixes that covers exactly the same addresses. */
  public static SortedSet<Cidr> merged(Collection<Cidr> prefixes) {
    var merged = new TreeSet<Cidr>();
    for (var next : new TreeSet<>(prefixes)) {
      if (!merged.isEmpty() && merged.last().contains(next)) {
        continue;
      }
      while (!merged.isEmpty() && next.length > 0 && merged.last().equals(next.otherHalf())) {
        next = merged.removeLast().parent();
      }
      merged.add(next);
    }
    return merged;
  }

  /** Returns the prefixes that are not contained in another one. */
  public static SortedSet<Cidr> widest(Collection<Cidr> prefixes) {
    var widest = new TreeSet<Cidr>();
    for (var next : new TreeSet<>(prefixes)) {
      if (widest.isEmpty() || !widest.last().contains(next)) {
        widest.add(next);
      }
    }
    return widest;
  }

  /** Returns the prefix that is one bit shorter. The length must not be 0. */
  public Cidr parent() {
    return of(base, length - 1);
  }

  /** Returns the other half of {@link #parent}. */
  public Cidr otherHalf() {
    return parent().block(length, parent().base.equals(base) ? 1 : 0);
  }

  /** Returns the gateway of the first prefix that has the same IP family as the address. */
  public static Optional<IpAddress> gatewayFor(IpAddress address, Collection<Cidr> prefixes) {
    return prefixes.stream().filter(address::hasFamilyOf).map(Cidr::gateway).findFirst();
  }

  /**
   * Returns the address at offset {@code index} from the base address.
   *
   * @throws IllegalArgumentException if the offset is outside the prefix
   */
  public IpAddress address(long index) {
    BigInteger offset = BigInteger.valueOf(index);
    if (index < 0 || offset.bitLength() > base.bits() - length) {
      throw new IllegalArgumentException(this + " has no address at offset " + index);
    }
    return addressAt(offset);
  }

  /**
   * Returns the offset of an address from the base address. The address must be in this prefix, and
   * the offset must fit in a {@code long}.
   */
  public long index(IpAddress address) {
    return blockIndex(base.bits(), address);
  }

  /**
   * Divides this prefix into subnets with prefix length {@code length} and returns the index of the
   * subnet that contains the address.
   */
  public long blockIndex(int length, IpAddress address) {
    if (!contains(address)) {
      throw new IllegalArgumentException(address + " is not in " + this);
    }
    return address
        .toBigInteger()
        .subtract(base.toBigInteger())
        .shiftRight(base.bits() - length)
        .longValueExact();
  }

  /**
   * Returns the number of subnets with prefix length {@code length} in this prefix, capped at
   * {@link Long#MAX_VALUE}.
   */
  public long blocks(int length) {
    int bits = length - this.length;
    if (bits < 0 || length > base.bits()) {
      throw new IllegalArgumentException(
          "%s cannot be divided into /%d subnets".formatted(this, length));
    }
    return bits < Long.SIZE - 1 ? 1L << bits : Long.MAX_VALUE;
  }

  /**
   * Divides this prefix into subnets with prefix length {@code length} and returns the subnet at
   * the zero-based {@code index}.
   */
  public Cidr block(int length, long index) {
    if (index < 0 || index >= blocks(length)) {
      throw new IllegalArgumentException(
          "%s has no subnet with index %d and length /%d".formatted(this, index, length));
    }
    var offset = BigInteger.valueOf(index).shiftLeft(base.bits() - length);
    return new Cidr(addressAt(offset), length);
  }

  /** Returns the first usable address of a pod CIDR, which its pods use as their gateway. */
  public IpAddress gateway() {
    return length == base.bits() ? base : address(1);
  }

  /**
   * Returns the address of a pod CIDR that is reserved for answering health probes, or null if the
   * CIDR is too small to reserve an address. Pods are assigned lower addresses.
   */
  public @Nullable IpAddress probeAddress() {
    int bits = Math.min(base.bits() - length, PROBE_BITS);
    return bits < PROBE_BITS_MIN ? null : address((1L << bits) - 2);
  }

  @Override
  public int compareTo(Cidr other) {
    int byBase = base.compareTo(other.base);
    return byBase != 0 ? byBase : Integer.compare(length, other.length);
  }

  @Override
  public String toString() {
    return base + "/" + length;
  }

  private IpAddress addressAt(BigInteger offset) {
    byte[] sum = base.toBigInteger().add(offset).toByteArray();
    byte[] bytes = new byte[base.bits() / 8];
    int keep = Math.min(sum.length, bytes.length);
    System.arraycopy(sum, sum.length - keep, bytes, bytes.length - keep, keep);
    return IpAddress.of(bytes);
  }

  private static IpAddress masked(IpAddress address, int length) {
    byte[] bytes = address.bytes().toArray();
    for (int i = 0; i < bytes.length; i++) {
      int keep = Math.clamp(length - i * 8L, 0, 8);
      bytes[i] &= (byte) (0xff00 >> keep);
    }
    return IpAddress.of(bytes);
  }
}
