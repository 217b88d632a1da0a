// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Parses set elements from the JSON output of nft, including prefixes, address ranges and single
 * addresses.
 */
final class NftElementParser {
    private NftElementParser() {}

    /**
     * Returns the prefix tuples of a set element. There are several if another program added a
     * range that is not a single prefix.
     */
    static List<CidrTuple> tuples(Object element) {
        return tuples(element, 32);
    }

    /**
     * Returns the prefix tuples of a set element in which numbers represent addresses.
     *
     * @param bits the length of those addresses
     */
    static List<CidrTuple> tuples(Object element, int bits) {
        var tuples = new ArrayList<List<Cidr>>(List.of(List.of()));
        for (Object side : sides(element)) {
            var longer = new ArrayList<List<Cidr>>();
            for (var start : tuples) {
                for (var prefix : prefixes(side, bits)) {
                    var sides = new ArrayList<>(start);
                    sides.add(prefix);
                    longer.add(sides);
                }
            }
            tuples = longer;
        }
        return tuples.stream().map(CidrTuple::new).toList();
    }

    /**
     * Parses an entry of the bookkeeping set that records planned filter elements that overlap
     * other elements. An entry consists of the code of the element's {@link FilterSet}, followed by
     * the address and length of each prefix.
     */
    static NftFilterElement covered(Object element) {
        var part = sides(element).stream().map(Object::toString).toList();
        var set = FilterSet.of(Integer.parseInt(part.getFirst()));
        var sides = new ArrayList<Cidr>();
        for (int i = 0; i < set.sides; i++) {
            var length = Integer.parseInt(part.get(2 + 2 * i));
            sides.add(new Cidr(IpAddress.parse(part.get(1 + 2 * i)), length));
        }
        return new NftFilterElement(set, new CidrTuple(sides));
    }

    private static List<?> sides(Object element) {
        return switch (element) {
            case Map<?, ?> map when map.get("elem") instanceof Map<?, ?> wrapper ->
                    sides(Objects.requireNonNull(wrapper.get("val")));
            case Map<?, ?> map when map.get("concat") instanceof List<?> sides -> sides;
            default -> List.of(element);
        };
    }

    private static List<Cidr> prefixes(Object side, int bits) {
        if (side instanceof Map<?, ?> map) {
            if (map.get("prefix") instanceof Map<?, ?> prefix) {
                return List.of(Cidr.parse(prefix.get("addr") + "/" + prefix.get("len")));
            }
            if (map.get("range") instanceof List<?> range) {
                return prefixes(parse(range.getFirst(), bits), parse(range.getLast(), bits));
            }
        }
        return List.of(parse(side, bits).asCidr());
    }

    private static IpAddress parse(Object value, int bits) {
        var text = value.toString();
        if (text.startsWith("0x")) {
            return address(new BigInteger(text.substring(2), 16), bits);
        }
        return value instanceof Number
                ? address(new BigInteger(text), bits)
                : IpAddress.parse(text);
    }

    /** Returns the smallest list of prefixes that exactly covers an address range. */
    private static List<Cidr> prefixes(IpAddress first, IpAddress last) {
        var prefixes = new ArrayList<Cidr>();
        var end = last.toBigInteger();
        for (var next = first.toBigInteger(); next.compareTo(end) <= 0; ) {
            var maxHostBits = end.subtract(next).add(BigInteger.ONE).bitLength() - 1;
            int zeros = next.signum() == 0 ? first.bits() : next.getLowestSetBit();
            int hostBits = Math.min(zeros, maxHostBits);
            prefixes.add(new Cidr(address(next, first.bits()), first.bits() - hostBits));
            next = next.add(BigInteger.ONE.shiftLeft(hostBits));
        }
        return Collections.unmodifiableList(prefixes);
    }

    private static IpAddress address(BigInteger number, int bits) {
        byte[] bytes = new byte[bits / 8];
        byte[] significant = number.toByteArray();
        int keep = Math.min(significant.length, bytes.length);
        System.arraycopy(significant, significant.length - keep, bytes, bytes.length - keep, keep);
        return IpAddress.of(bytes);
    }
}
