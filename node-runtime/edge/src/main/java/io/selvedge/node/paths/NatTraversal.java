// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.plan.ConnectorEndpoint;

/**
 * Performs the NAT traversal and TCP encapsulation that a node needs to establish its tunnels. Not
 * thread-safe.
 */
@FunctionalInterface
public interface NatTraversal extends AutoCloseable {
  /**
   * Sends the requested datagrams and opens or closes sockets to match the actions. A socket that
   * fails to open is retried on the next call.
   */
  void apply(NatTraversalActions actions);

  /** Returns why forwarding to an endpoint fails, or the given symptom if that is not known. */
  default String explain(ConnectorEndpoint endpoint, String symptom) {
    return symptom;
  }

  /**
   * Returns the public address of a peer, whose tunnel over TCP arrives from a loopback address.
   */
  default IpAddress origin(IpAddress sender) {
    return sender;
  }

  @Override
  default void close() {}
}
