// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.TextFormatting;
import java.util.SortedSet;

/**
 * The CNI network configuration list of a node (CNI specification 0.4.0). It chains the bridge
 * plugin with host-local IPAM, then the portmap and bandwidth plugins.
 *
 * @param mtu the MTU of pod interfaces, in bytes
 */
public record CniConflist(String name, String bridge, int mtu, SortedSet<Cidr> podCidrs)
    implements HostNetworkResource {
  public CniConflist {
    podCidrs = ImmutableCopies.sortedSet(podCidrs);
  }

  @Override
  public String key() {
    var cidrs = TextFormatting.join(",", podCidrs);
    return "conflist %s bridge %s mtu %d pods %s".formatted(name, bridge, mtu, cidrs);
  }
}
