// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

/**
 * The definition of one node in a simulation scenario. Node 0 is a connector and runs the
 * authority.
 *
 * @param hasPublicAddress whether the node's initial address is declared as a public address, to
 *     which peers can connect directly
 * @param startMillis the virtual time at which the node is first powered on
 */
public record ScenarioNode(int site, boolean hasPublicAddress, long startMillis) {}
