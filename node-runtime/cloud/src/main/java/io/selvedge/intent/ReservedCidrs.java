// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfCalicoPool;
import io.selvedge.intent.DeclaredManifestObject.OfMemberCluster;
import io.selvedge.intent.DeclaredManifestObject.OfServiceCidr;
import io.selvedge.model.Cidr;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The CIDRs that other clusters, Kubernetes and Calico allocate addresses from. The authority
 * avoids them when it chooses a fabric CIDR automatically.
 */
public record ReservedCidrs(LastGoodManifestObjects accepted) {
  /**
   * Returns the reserved CIDRs together with the given routes, all of which the fabric CIDR must
   * avoid.
   */
  public SortedSet<Cidr> withRoutes(SortedSet<Cidr> routes) {
    var all = new TreeSet<>(routes);
    ranges().forEach(range -> all.add(range.value()));
    return all;
  }

  /**
   * Returns an error for each reserved CIDR that overlaps the fabric CIDR that the authority has
   * already chosen.
   */
  public List<ManifestError> overlapping(Cidr chosen) {
    return ranges()
        .filter(range -> range.value().overlaps(chosen))
        .map(range -> ManifestConflictErrors.overlapsFabricCidr(range, chosen))
        .toList();
  }

  private Stream<ValueWithLocation<Cidr>> ranges() {
    return accepted
        .ofKinds(
            List.of(IntentObjectKind.CLUSTER, IntentObjectKind.POOL, IntentObjectKind.SERVICE_CIDR))
        .stream()
        .flatMap(object ->
            switch (object) {
              case OfMemberCluster cluster when !cluster.translateCidrs() ->
                  cluster.cidrs().stream();
              case OfServiceCidr services -> services.cidrs().stream();
              case OfCalicoPool pool -> Stream.ofNullable(pool.cidr());
              default -> Stream.of();
            });
  }
}
