// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.math.BigInteger;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A prefix of addresses, of either family; host bits are always zero. */
public record Cidr(IpAddress base, int length) implements Comparable<Cidr> {
    /** Below this many places, all addresses of an IPv6 prefix that anybody gives to pods. */
    private static final int PROBE_BITS = 16;

    private static final int PROBE_BITS_MIN = 3;

    public Cidr {
        if (length < 0 || length > base.bits()) {
            throw new IllegalArgumentException(
                    "a prefix of " + base + " has 0 to " + base.bits() + " bits, not " + length);
        }
        if (!masked(base, length).equals(base)) {
            throw new IllegalArgumentException(
                    "'%s/%d' has host bits set; write %s/%d"
                            .formatted(base, length, masked(base, length), length));
        }
    }

    public static Cidr parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a CIDR; write it as 10.244.1.0/24");
        }
        int length;
        try {
            length = Integer.parseInt(text.substring(slash + 1));
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a CIDR; write it as 10.244.1.0/24");
        }
        return new Cidr(IpAddress.parse(text.substring(0, slash)), length);
    }

    /** The prefix of this length that holds an address. */
    public static Cidr of(IpAddress address, int length) {
        return new Cidr(masked(address, length), length);
    }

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

    /** What some prefixes and others have in common. */
    public static SortedSet<Cidr> common(SortedSet<Cidr> some, SortedSet<Cidr> others) {
        var common = new TreeSet<Cidr>();
        for (var one : some) {
            others.stream()
                    .filter(one::overlaps)
                    .forEach(other -> common.add(one.contains(other) ? other : one));
        }
        return common;
    }

    /** The fewest prefixes that hold the same addresses. */
    public static SortedSet<Cidr> merged(Collection<Cidr> prefixes) {
        var merged = new TreeSet<Cidr>();
        for (var next : new TreeSet<>(prefixes)) {
            if (!merged.isEmpty() && merged.last().contains(next)) {
                continue;
            }
            while (!merged.isEmpty() && merged.last().isOtherHalfOf(next)) {
                next = of(merged.removeLast().base, next.length - 1);
            }
            merged.add(next);
        }
        return merged;
    }

    private boolean isOtherHalfOf(Cidr other) {
        return length == other.length && length > 0 && of(base, length - 1).contains(other);
    }

    /** The gateway of the first of these prefixes that is of an address's family. */
    public static Optional<IpAddress> gatewayFor(IpAddress address, Collection<Cidr> prefixes) {
        return prefixes.stream()
                .filter(each -> each.isV6() == address.isV6())
                .map(Cidr::gateway)
                .findFirst();
    }

    /** The address {@code index} places after the base; the index must lie within the prefix. */
    public IpAddress address(long index) {
        BigInteger offset = BigInteger.valueOf(index);
        if (index < 0 || offset.bitLength() > base.bits() - length) {
            throw new IllegalArgumentException(this + " has no address number " + index);
        }
        return after(offset);
    }

    /** How many places an address of this prefix is after the base; it must fit a long. */
    public long index(IpAddress address) {
        if (!contains(address)) {
            throw new IllegalArgumentException(address + " is not in " + this);
        }
        return address.toBigInteger().subtract(base.toBigInteger()).longValueExact();
    }

    /** The place of the prefix of {@code length} bits, within this one, that holds an address. */
    public long blockIndex(int length, IpAddress address) {
        if (!contains(address)) {
            throw new IllegalArgumentException(address + " is not in " + this);
        }
        return address.toBigInteger()
                .subtract(base.toBigInteger())
                .shiftRight(base.bits() - length)
                .longValueExact();
    }

    /** The number of prefixes of {@code length} bits within, or {@link Long#MAX_VALUE} if more. */
    public long blocks(int length) {
        int bits = length - this.length;
        if (bits < 0 || length > base.bits()) {
            throw new IllegalArgumentException(
                    "%s has no prefixes of %d bits".formatted(this, length));
        }
        return bits < Long.SIZE - 1 ? 1L << bits : Long.MAX_VALUE;
    }

    /** The prefix of {@code length} bits that is {@code index} places after the first within. */
    public Cidr block(int length, long index) {
        if (index < 0 || index >= blocks(length)) {
            throw new IllegalArgumentException(
                    "%s has no prefix number %d of %d bits".formatted(this, index, length));
        }
        var offset = BigInteger.valueOf(index).shiftLeft(base.bits() - length);
        return new Cidr(after(offset), length);
    }

    /** The first usable address of a pod CIDR: the gateway its pods are given. */
    public IpAddress gateway() {
        return length == base.bits() ? base : address(1);
    }

    /**
     * The address of a pod CIDR that no pod is given, for it answers probes as a pod would; null
     * where there are too few to spare one. Pods have lower ones.
     */
    public @Nullable IpAddress probe() {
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

    private IpAddress after(BigInteger offset) {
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
