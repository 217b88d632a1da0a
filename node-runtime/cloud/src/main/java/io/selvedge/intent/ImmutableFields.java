// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfFabric;
import io.selvedge.model.Cidr;
import java.util.ArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a fabric keeps for life. Its entity takes no intent that says otherwise, so such a Fabric is
 * refused alone and before: else nothing would count beside it, not even a revocation.
 *
 * @param fabricCidr null while the fabric has none yet
 */
public record ImmutableFields(String cluster, @Nullable Cidr fabricCidr) {
    /** The same objects, with a Fabric refused that cannot be this one. */
    public Declared.Whole check(Declared.Whole declared) {
        var good = new ArrayList<Declaration>();
        var rejections = new ArrayList<>(declared.rejections());
        for (var declaration : declared.declarations()) {
            var fault = declaration instanceof OfFabric fabric ? fault(fabric) : null;
            if (fault == null) {
                good.add(declaration);
            } else {
                rejections.add(new Declared.Rejection(declaration.key(), fault));
            }
        }
        return new Declared.Whole(good, rejections);
    }

    /** With what others give out of a prefix that the authority chose, and no manifest names. */
    public IntentResult check(IntentResult reading) {
        if (fabricCidr != null
                && reading instanceof IntentResult.Loaded(var wanted, var errors, var good)
                && wanted.fabric().fabricCidr() == null) {
            var all = new ArrayList<>(errors);
            all.addAll(new ReservedCidrs(good).overlapping(fabricCidr));
            return new IntentResult.Loaded(wanted, all, good);
        }
        return reading;
    }

    private @Nullable ManifestError fault(OfFabric fabric) {
        if (!fabric.cluster().equals(cluster)) {
            return fabric.place()
                    .error(
                            "the Fabric is named %s, but this authority publishes for %s"
                                    .formatted(fabric.cluster(), cluster),
                            "name it so again, or enrol a new fabric");
        }
        var own = fabricCidr;
        var asked = fabric.fabricCidr();
        if (own == null) {
            return null;
        }
        if (asked != null && !asked.value().equals(own)) {
            return asked.place()
                    .error(
                            "is %s, but this fabric's addresses have been of %s since it began"
                                    .formatted(asked.value(), own),
                            "write that, or enrol a new fabric");
        }
        return Stream.concat(fabric.clusterCidrs().stream(), fabric.serviceCidrs().stream())
                .filter(range -> range.value().overlaps(own))
                .map(range -> ConflictErrors.overlapsOwnAddresses(range, own))
                .findFirst()
                .orElse(null);
    }
}
