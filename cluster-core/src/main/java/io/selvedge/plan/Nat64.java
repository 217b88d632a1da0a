// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The prefix at which a network that has IPv6 alone reaches IPv4 (RFC 6052). */
public record Nat64(Cidr prefix) {
    private static final List<Integer> LENGTHS = List.of(96, 64, 56, 48, 40, 32);

    /** The byte of an address that stays zero. */
    private static final int RESERVED = 8;

    /** What {@code ipv4only.arpa} is (RFC 7050). */
    private static final List<IpAddress> KNOWN =
            List.of(IpAddress.parse("192.0.0.170"), IpAddress.parse("192.0.0.171"));

    public Nat64 {
        if (!prefix.isV6() || !LENGTHS.contains(prefix.length())) {
            throw new IllegalArgumentException(
                    "%s is no prefix of NAT64: that is of IPv6, and has one of the lengths %s"
                            .formatted(prefix, LENGTHS));
        }
    }

    /** The one by which a DNS64 made these answers for {@code ipv4only.arpa}. */
    public static Optional<Nat64> of(Collection<IpAddress> answers) {
        return answers.stream()
                .filter(IpAddress::isV6)
                .sorted()
                .flatMap(answer ->
                        LENGTHS.stream()
                                .map(length -> new Nat64(Cidr.of(answer, length)))
                                .filter(each ->
                                        KNOWN.stream().map(each::embed).anyMatch(answer::equals)))
                .findFirst();
    }

    /** Where an address of IPv4 is reached. */
    public IpAddress embed(IpAddress v4) {
        var bytes = prefix.base().bytes().toArray();
        int at = prefix.length() / Byte.SIZE;
        for (byte each : v4.bytes().toArray()) {
            at += at == RESERVED ? 1 : 0;
            bytes[at++] = each;
        }
        return IpAddress.of(bytes);
    }
}
