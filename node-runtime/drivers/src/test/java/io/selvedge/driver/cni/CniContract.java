// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.driver.HostConfigDriverContract;
import io.selvedge.model.Cidr;
import io.selvedge.plan.CniConflist;
import java.util.List;
import java.util.TreeSet;

/**
 * The driver contract for CNI drivers. The two plans are an edge node's conflist before and after
 * its pod CIDR changes.
 */
public abstract class CniContract extends HostConfigDriverContract<CniConflist> {
  public static CniConflist conflist(int mtu, String... cidrs) {
    var podCidrs = new TreeSet<>(List.of(cidrs).stream().map(Cidr::parse).toList());
    return new CniConflist("selvedge", "cni0", mtu, podCidrs);
  }

  @Override
  protected List<CniConflist> firstPlan() {
    return List.of(conflist(1400, "10.244.1.0/24", "fd44:0:0:1::/64"));
  }

  @Override
  protected List<CniConflist> secondPlan() {
    return List.of(conflist(1360, "10.244.7.0/24"));
  }
}
