// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ImmutableCopies;
import java.util.SortedSet;
import java.util.stream.Collectors;

/**
 * The addresses that a connector rewrites at the overlay device. Immutable.
 *
 * <p>A connector gives the exposed form to each packet that it sends toward another cluster, even
 * if the next hop is a connector of its own cluster. All other packets in the cluster have the
 * local form. A packet from the overlay therefore has the exposed form if its source or its
 * destination is in {@link #exposedPodCidrs}.
 *
 * @param exposedPodCidrs the exposed form of all pod CIDRs of this cluster, including those that
 *     need no translation
 */
public record OverlayAddressTranslation(
    ClusterCidrTranslation prefixes, SortedSet<Cidr> exposedPodCidrs) {
  public OverlayAddressTranslation {
    exposedPodCidrs = ImmutableCopies.sortedSet(exposedPodCidrs);
  }

  @Override
  public String toString() {
    return prefixes.pairs().stream()
        .map(pair -> pair.local() + "=" + pair.exposed())
        .collect(Collectors.joining(",", "translate ", " exposed " + exposedPodCidrs));
  }
}
