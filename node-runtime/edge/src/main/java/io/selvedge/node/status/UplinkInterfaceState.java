// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.MeteredUplinkBudget;
import org.jspecify.annotations.Nullable;

/**
 * The current state of a network interface that is configured as an uplink.
 *
 * @param address the uplink's address, or null while it has no address or no default route
 * @param budget the monthly data budget, or null if the uplink is not metered
 * @param usage the data used in the current period, or null if the uplink is not metered or has
 *     never been present
 */
public record UplinkInterfaceState(
    String device,
    Status use,
    @Nullable IpAddress address,
    @Nullable MeteredUplinkBudget budget,
    MeteredUplinkBudget.@Nullable Usage usage) {
  /** The current role or availability of an uplink. */
  public enum Status {
    ACTIVE,
    STANDBY,
    /** The uplink ranks above the active uplink, but is not used because it is losing packets. */
    FAILING,
    EXHAUSTED,
    /** The uplink has no carrier, no address or no default route. */
    DOWN
  }
}
