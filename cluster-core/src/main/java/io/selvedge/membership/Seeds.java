// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * Whom a node asks for the cluster. Akka lets only the first of the list form a new one, after
 * nobody else answered.
 *
 * @param cloud the cloud nodes' fabric addresses
 */
record Seeds(List<IpAddress> cloud) {
    Seeds {
        cloud = cloud.stream().distinct().sorted().toList();
    }

    /**
     * The order for one node. An edge is in no list: it never forms a cluster, and the cloud never
     * waits for one. The lowest cloud node is first in its own, and forms one if it must and may.
     */
    List<IpAddress> orderFor(IpAddress self, boolean isCloud, boolean mayForm) {
        var others = cloud.stream().filter(address -> !address.equals(self));
        boolean lowest = cloud.stream().allMatch(address -> self.compareTo(address) <= 0);
        return (isCloud && lowest && mayForm ? Stream.concat(Stream.of(self), others) : others)
                .toList();
    }
}
