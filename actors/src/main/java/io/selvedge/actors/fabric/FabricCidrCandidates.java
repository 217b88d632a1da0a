// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/** The candidate ranges for a fabric's addresses: every /16 prefix of 100.64.0.0/10 (RFC 6598). */
public final class FabricCidrCandidates {
  private static final int LENGTH = 16;
  private static final int SECOND_OCTET_START = 64;
  private static final int COUNT = 64;

  private FabricCidrCandidates() {}

  /**
   * Returns the candidate prefixes that overlap any of the given routes. Default routes are
   * ignored.
   */
  public static SortedSet<Cidr> taken(Collection<Cidr> routes) {
    var taken = all();
    taken.removeIf(
        prefix -> routes.stream().noneMatch(route -> route.length() > 0 && route.overlaps(prefix)));
    return taken;
  }

  static SortedSet<Cidr> all() {
    var all = new TreeSet<Cidr>();
    for (int i = 0; i < COUNT; i++) {
      var base = IpAddress.of(new byte[] {100, (byte) (SECOND_OCTET_START + i), 0, 0});
      all.add(new Cidr(base, LENGTH));
    }
    return all;
  }
}
