// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.List;

/**
 * The prefixes of one filter set element: either a single prefix, or a source and a destination
 * prefix, or an outer and an inner source. The first prefix determines the address family.
 */
record NftSetElementCidrs(List<Cidr> sides) {

  NftSetElementCidrs {
    sides = List.copyOf(sides);
  }

  static NftSetElementCidrs of(Cidr... sides) {
    return new NftSetElementCidrs(List.of(sides));
  }

  boolean isV6() {
    return sides.getFirst().isV6();
  }

  boolean contains(NftSetElementCidrs other) {
    if (isV6() != other.isV6()) {
      return false;
    }
    for (int i = 0; i < sides.size(); i++) {
      if (!sides.get(i).contains(other.sides.get(i))) {
        return false;
      }
    }
    return true;
  }

  boolean overlaps(NftSetElementCidrs other) {
    for (int i = 0; i < sides.size(); i++) {
      if (!sides.get(i).overlaps(other.sides.get(i))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the sum of the prefix lengths. A smaller sum means that the tuple matches more packets.
   */
  int length() {
    return sides.stream().mapToInt(Cidr::length).sum();
  }

  /**
   * Subtracts another tuple from this tuple and returns the remainder as non-overlapping tuples.
   */
  List<NftSetElementCidrs> without(NftSetElementCidrs other) {
    if (!overlaps(other)) {
      return List.of(this);
    }
    var remainder = new ArrayList<NftSetElementCidrs>();
    var rest = new ArrayList<>(sides);
    for (int i = 0; i < sides.size(); i++) {
      while (rest.get(i).length() < other.sides.get(i).length()) {
        for (var half : halves(rest.get(i))) {
          if (half.overlaps(other.sides.get(i))) {
            rest.set(i, half);
          } else {
            var piece = new ArrayList<>(rest);
            piece.set(i, half);
            remainder.add(new NftSetElementCidrs(piece));
          }
        }
      }
    }
    return remainder;
  }

  private static List<Cidr> halves(Cidr whole) {
    int length = whole.length() + 1;
    byte[] upper = whole.base().bytes().toArray();
    upper[(length - 1) / 8] |= (byte) (0x80 >> (length - 1) % 8);
    return List.of(new Cidr(whole.base(), length), new Cidr(IpAddress.of(upper), length));
  }

  /** Formats the tuple in nft syntax, for example {@code 10.0.0.0/8 . 10.1.0.0/16}. */
  @Override
  public String toString() {
    return TextFormatting.join(" . ", sides);
  }
}
