// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Cidr;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sorted index of non-overlapping CIDRs and their owners. Because the entries never overlap, a
 * new CIDR only has to be compared with its two neighbours.
 */
final class CidrOverlapIndex {
  private final EffectiveManifestObjects objects;
  private final TreeMap<Cidr, OwnedCidr> claims = new TreeMap<>();

  /** A CIDR and the manifest object that declares it. */
  record OwnedCidr(DeclaredManifestObject owner, ValueWithLocation<Cidr> cidr) {}

  CidrOverlapIndex(EffectiveManifestObjects objects) {
    this.objects = objects;
  }

  /**
   * Adds a CIDR to the index. If the CIDR overlaps an existing entry, one of the two owners is
   * rejected instead.
   */
  void claim(DeclaredManifestObject owner, ValueWithLocation<Cidr> cidr) {
    if (overlapping(cidr.value()) == null) {
      claims.put(cidr.value(), new OwnedCidr(owner, cidr));
    } else {
      check(owner, cidr);
    }
  }

  /** Rejects one of the two owners if a CIDR overlaps an entry. Does not add the CIDR. */
  void check(DeclaredManifestObject owner, ValueWithLocation<Cidr> cidr) {
    var claim = new OwnedCidr(owner, cidr);
    var other = overlapping(cidr.value());
    if (other != null && objects.isEffective(other.owner())) {
      objects.rejectEither(
          owner,
          ManifestConflictErrors.overlap(claim, other),
          other.owner(),
          ManifestConflictErrors.overlap(other, claim));
    }
  }

  @Nullable OwnedCidr overlapping(Cidr cidr) {
    var below = claims.floorEntry(cidr);
    if (below != null && below.getKey().overlaps(cidr)) {
      return below.getValue();
    }
    var above = claims.ceilingEntry(cidr);
    return above != null && above.getKey().overlaps(cidr) ? above.getValue() : null;
  }
}
