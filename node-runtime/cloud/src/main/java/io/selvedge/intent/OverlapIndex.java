// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.model.Cidr;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Prefixes that may not overlap each other, with their owners: neighbours in order suffice. */
final class OverlapIndex {
    private final EffectiveObjects objects;
    private final TreeMap<Cidr, Claim> claims = new TreeMap<>();

    /** A prefix, and who has it. */
    record Claim(Declaration owner, Located<Cidr> cidr) {}

    OverlapIndex(EffectiveObjects objects) {
        this.objects = objects;
    }

    /** Adds a prefix; when it overlaps one that is held, one of the two owners is refused. */
    void claim(Declaration owner, Located<Cidr> cidr) {
        var claim = new Claim(owner, cidr);
        var other = overlapping(cidr.value());
        if (other == null) {
            claims.put(cidr.value(), claim);
        } else if (objects.stands(other.owner())) {
            objects.refuseEither(
                    owner,
                    ConflictErrors.overlap(claim, other),
                    other.owner(),
                    ConflictErrors.overlap(other, claim));
        }
    }

    @Nullable Claim overlapping(Cidr cidr) {
        var below = claims.floorEntry(cidr);
        if (below != null && below.getKey().overlaps(cidr)) {
            return below.getValue();
        }
        var above = claims.ceilingEntry(cidr);
        return above != null && above.getKey().overlaps(cidr) ? above.getValue() : null;
    }
}
