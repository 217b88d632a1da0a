// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.allocation;

import io.selvedge.model.Cidr;
import io.selvedge.model.Immutable;
import io.selvedge.model.IpAddress;
import java.util.SortedSet;

/**
 * The fabric address and pod CIDRs that the Fabric entity has allocated exclusively to one node.
 */
public record NodeAllocation(IpAddress fabricAddress, SortedSet<Cidr> podCidrs) {
  public NodeAllocation {
    podCidrs = Immutable.sortedSet(podCidrs);
  }
}
