// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * The seed nodes through which a node joins the Akka cluster. Akka lets only the first node of a
 * seed list form a new cluster, and only if no other seed node responds.
 *
 * @param cloud the fabric addresses of the cloud nodes
 */
record SeedNodes(List<IpAddress> cloud) {
    SeedNodes {
        cloud = cloud.stream().distinct().sorted().toList();
    }

    /**
     * Returns the seed list for one node. Edges are never listed, so an edge never forms a cluster
     * and cloud nodes never wait for an edge. The cloud node with the lowest address lists itself
     * first if it may form a cluster.
     */
    List<IpAddress> orderFor(IpAddress self, boolean isCloud, boolean mayForm) {
        var others = cloud.stream().filter(address -> !address.equals(self));
        boolean lowest = cloud.stream().allMatch(address -> self.compareTo(address) <= 0);
        return (isCloud && lowest && mayForm ? Stream.concat(Stream.of(self), others) : others)
                .toList();
    }
}
