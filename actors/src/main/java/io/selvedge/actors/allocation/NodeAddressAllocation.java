// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import java.util.SortedSet;

/**
 * The fabric address and pod CIDRs that the Fabric entity has allocated exclusively to one node.
 */
public record NodeAddressAllocation(IpAddress fabricAddress, SortedSet<Cidr> podCidrs) {
  public NodeAddressAllocation {
    podCidrs = ImmutableCopies.sortedSet(podCidrs);
  }
}
