// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** A NAT64 prefix, through which an IPv6-only network reaches IPv4 addresses (RFC 6052). */
public record Nat64Prefix(Cidr prefix) {
  private static final List<Integer> LENGTHS = List.of(96, 64, 56, 48, 40, 32);

  /** The index of the address byte that RFC 6052 reserves and requires to be zero. */
  private static final int RESERVED_BYTE = 8;

  /** The well-known IPv4 addresses of {@code ipv4only.arpa} (RFC 7050). */
  private static final List<IpAddress> WELL_KNOWN_ADDRESSES =
      List.of(IpAddress.parse("192.0.0.170"), IpAddress.parse("192.0.0.171"));

  public Nat64Prefix {
    if (!prefix.isV6() || !LENGTHS.contains(prefix.length())) {
      throw new IllegalArgumentException(
          "invalid NAT64 prefix %s: must be an IPv6 prefix with one of the lengths %s"
              .formatted(prefix, LENGTHS));
    }
  }

  /**
   * Derives the NAT64 prefix from a DNS64 server's answers for {@code ipv4only.arpa}. Returns empty
   * if no answer embeds a well-known address.
   */
  public static Optional<Nat64Prefix> of(Collection<IpAddress> answers) {
    return answers.stream()
        .filter(IpAddress::isV6)
        .sorted()
        .flatMap(answer ->
            LENGTHS.stream()
                .map(length -> new Nat64Prefix(Cidr.of(answer, length)))
                .filter(each ->
                    WELL_KNOWN_ADDRESSES.stream().map(each::embed).anyMatch(answer::equals)))
        .findFirst();
  }

  /** Returns the IPv6 address that represents the given IPv4 address under this prefix. */
  public IpAddress embed(IpAddress v4) {
    var bytes = prefix.base().bytes().toArray();
    int at = prefix.length() / Byte.SIZE;
    for (byte each : v4.bytes().toArray()) {
      at += at == RESERVED_BYTE ? 1 : 0;
      bytes[at++] = each;
    }
    return IpAddress.of(bytes);
  }
}
