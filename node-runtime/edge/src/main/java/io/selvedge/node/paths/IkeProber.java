// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.IkeEndpoint;

/**
 * Sends IKE probes outside any tunnel to check whether IKE daemons are reachable, and reports each
 * reply to a listener. Timeouts are not reported. A reply is unauthenticated and shows only that
 * packets pass in both directions.
 */
public interface IkeProber extends AutoCloseable {
  /** Sends one IKE probe to the endpoint without waiting for the reply. */
  void probe(IkeEndpoint endpoint);

  @Override
  void close();
}
