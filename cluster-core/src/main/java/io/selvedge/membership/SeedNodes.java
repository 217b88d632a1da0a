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
 * @param nodes the fabric addresses of the nodes that belong to the cluster
 */
record SeedNodes(List<IpAddress> nodes) {
  SeedNodes {
    nodes = nodes.stream().distinct().sorted().toList();
  }

  /** Returns the number of nodes with a lower address. */
  int rank(IpAddress self) {
    return (int) nodes.stream().filter(address -> address.compareTo(self) < 0).count();
  }

  /** Returns the seed list for one node, which lists itself first if it may form a cluster. */
  List<IpAddress> orderFor(IpAddress self, boolean mayForm) {
    var others = nodes.stream().filter(address -> !address.equals(self));
    return (mayForm ? Stream.concat(Stream.of(self), others) : others).toList();
  }
}
