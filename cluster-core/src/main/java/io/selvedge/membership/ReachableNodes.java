// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import java.util.List;

/** Whom the fabric plane reaches now. Asked by the cluster plane's thread; must not wait. */
@FunctionalInterface
public interface ReachableNodes {
    /** Whether some cloud node answers. */
    boolean cloud();

    /** The fabric addresses of the edges that do; only cloud nodes are asked. */
    default List<IpAddress> edges() {
        return List.of();
    }
}
