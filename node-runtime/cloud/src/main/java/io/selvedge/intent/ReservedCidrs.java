// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.Declaration.OfCluster;
import io.selvedge.intent.Declaration.OfPool;
import io.selvedge.intent.Declaration.OfServiceCidr;
import io.selvedge.model.Cidr;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What other clusters, Kubernetes and Calico give out, beside the prefix that an authority chooses
 * where its Fabric names none.
 */
public record ReservedCidrs(LastGood counting) {
    /** With what else it is not to choose. */
    public SortedSet<Cidr> and(SortedSet<Cidr> routes) {
        var all = new TreeSet<>(routes);
        ranges().forEach(range -> all.add(range.value()));
        return all;
    }

    /** What is wrong with those that came after it had chosen. */
    public List<ManifestError> overlapping(Cidr chosen) {
        return ranges().filter(range -> range.value().overlaps(chosen))
                .map(range -> ConflictErrors.overlapsOwnAddresses(range, chosen))
                .toList();
    }

    private Stream<Located<Cidr>> ranges() {
        return counting.objects().values().stream()
                .flatMap(object ->
                        switch (object.declaration()) {
                            case OfCluster cluster -> cluster.cidrs().stream();
                            case OfServiceCidr services -> services.cidrs().stream();
                            case OfPool pool -> Stream.ofNullable(pool.cidr());
                            default -> Stream.of();
                        });
    }
}
