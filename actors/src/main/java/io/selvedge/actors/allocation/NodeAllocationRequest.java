// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * A node's request to the Fabric entity for resources that must be unique: a fabric address, pod
 * CIDRs and keys.
 *
 * @param admitted the intent revision that added the node, or added it again after a removal
 * @param podCidrs the pod CIDRs in the node's manifest; if empty, an edge gets pod CIDRs from the
 *     pod pools
 * @param keys the node's public keys, or null if the node is not registered yet
 */
public record NodeAllocationRequest(
    String name, long admitted, boolean edge, SortedSet<Cidr> podCidrs, @Nullable NodeKeys keys) {
  public NodeAllocationRequest {
    podCidrs = ImmutableCopies.sortedSet(podCidrs);
  }
}
