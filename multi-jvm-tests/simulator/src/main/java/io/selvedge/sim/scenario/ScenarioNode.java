// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

/**
 * The definition of one node in a simulation scenario. The first node of each cluster is a
 * connector and runs the authority.
 *
 * @param hasPublicAddress whether the node's initial address is declared as a public address, to
 *     which peers can connect directly
 * @param startMillis the virtual time at which the node is first powered on
 * @param cluster the number of the node's cluster; cluster 0 is the host of a cluster set
 */
public record ScenarioNode(
    int site, boolean hasPublicAddress, long startMillis, int cluster, boolean connector) {
  /** Creates a node of cluster 0, which is a connector if it is at the cloud site. */
  public ScenarioNode(int site, boolean hasPublicAddress, long startMillis) {
    this(site, hasPublicAddress, startMillis, 0, site == 0);
  }
}
