// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import java.util.List;

/**
 * Reports which nodes the node agent can currently reach. The thread of {@link AkkaClusterManager}
 * calls these methods, so they must not block.
 */
@FunctionalInterface
public interface ReachableNodes {
    /** Returns whether at least one cloud node is reachable. */
    boolean cloud();

    /** Returns the fabric addresses of the reachable edge nodes. Called only on cloud nodes. */
    default List<IpAddress> edges() {
        return List.of();
    }
}
