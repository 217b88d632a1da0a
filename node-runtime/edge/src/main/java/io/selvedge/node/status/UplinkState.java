// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.DataBudget;
import org.jspecify.annotations.Nullable;

/**
 * How a device stands that a node's settings name as an uplink.
 *
 * @param address null while it has none, or no default route
 * @param budget null unless it is metered
 * @param usage likewise, and before it was ever there
 */
public record UplinkState(
        String device,
        Use use,
        @Nullable IpAddress address,
        @Nullable DataBudget budget,
        DataBudget.@Nullable Usage usage) {
    /** What it is good for now. */
    public enum Use {
        CARRIES,
        STANDBY,
        /** It would be taken, if it lost no packets. */
        FAILING,
        SPENT,
        /** It has no carrier, address or default route. */
        DOWN
    }
}
