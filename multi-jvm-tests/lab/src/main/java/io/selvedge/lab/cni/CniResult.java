// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.cni;

import io.selvedge.model.IpAddress;
import java.util.List;

/** The IP addresses that CNI assigned to a pod, in the order of the configured address ranges. */
public record CniResult(List<IpAddress> addresses) {
  public CniResult {
    addresses = List.copyOf(addresses);
  }
}
