// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Measures how gossip scales by running the production gossip code for thousands of nodes on one
 * thread in virtual time. The entry point is {@link io.selvedge.sim.scale.ScaleSimulation}. Disks,
 * kernels and tunnels are not simulated; the neighbors of each node come from a generated topology.
 */
@NullMarked
package io.selvedge.sim.scale;

import org.jspecify.annotations.NullMarked;
