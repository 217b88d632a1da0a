// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.Comparator;
import java.util.regex.Pattern;

/**
 * An IPv4 or IPv6 address, ordered by family and then numerically. An IPv4-mapped IPv6 literal is
 * parsed as the IPv4 address.
 */
public record IpAddress(Bytes bytes) implements Comparable<IpAddress>, IpAddressOrCidr {
  private static final Pattern ZERO_GROUPS = Pattern.compile("(^|:)0(:0)+(:|$)");

  public IpAddress {
    if (bytes.size() != 4 && bytes.size() != 16) {
      throw new IllegalArgumentException(
          "an IP address must have 4 or 16 bytes, got " + bytes.size());
    }
  }

  /** Parses an IP address literal. Host names are rejected, never resolved. */
  public static IpAddress parse(String literal) {
    try {
      return of(InetAddress.ofLiteral(literal));
    } catch (IllegalArgumentException notAnAddress) {
      throw new IllegalArgumentException("'" + literal + "' is not an IP address");
    }
  }

  public static IpAddress of(byte[] bytes) {
    return new IpAddress(Bytes.of(bytes));
  }

  public static IpAddress of(InetAddress address) {
    return of(address.getAddress());
  }

  /** Returns the address as an unsigned number. */
  public BigInteger toBigInteger() {
    return new BigInteger(1, bytes.toArray());
  }

  @Override
  public boolean isV6() {
    return bytes.size() == 16;
  }

  /** Returns the size of the address in bits: 32 or 128. */
  public int bits() {
    return bytes.size() * 8;
  }

  /**
   * Returns whether the address is routable, that is, not a loopback, link-local, multicast or
   * wildcard address.
   */
  public boolean isRoutable() {
    var inet = toInetAddress();
    return !inet.isLoopbackAddress()
        && !inet.isLinkLocalAddress()
        && !inet.isMulticastAddress()
        && !inet.isAnyLocalAddress();
  }

  /** Returns whether one of the CIDRs contains this address. */
  public boolean isWithin(Collection<Cidr> cidrs) {
    return cidrs.stream().anyMatch(cidr -> cidr.contains(this));
  }

  public Cidr asCidr() {
    return new Cidr(this, bits());
  }

  public InetAddress toInetAddress() {
    try {
      return InetAddress.getByAddress(bytes.toArray());
    } catch (UnknownHostException impossible) {
      throw new AssertionError(impossible);
    }
  }

  @Override
  public int compareTo(IpAddress other) {
    int byFamily = Integer.compare(bytes.size(), other.bytes.size());
    return byFamily != 0 ? byFamily : bytes.compareTo(other.bytes);
  }

  /**
   * Returns the text form of RFC 5952, in which {@code ::} replaces the longest run of zero groups.
   * {@link #toString} lists all groups of an IPv6 address.
   */
  public String toCanonicalString() {
    var text = toString();
    return ZERO_GROUPS
        .matcher(text)
        .results()
        .max(
            Comparator.comparingLong(
                run -> run.group().chars().filter(each -> each == '0').count()))
        .map(run -> text.substring(0, run.start()) + "::" + text.substring(run.end()))
        .orElse(text);
  }

  @Override
  public String toString() {
    return toInetAddress().getHostAddress();
  }
}
