// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The deterministic simulator, which runs production code in virtual time from a single random
 * seed. {@link io.selvedge.sim.SimulateCommand} measures gossip at scale. {@link
 * io.selvedge.sim.Simulation} runs a complete small fabric on simulated hosts and injects faults.
 */
@NullMarked
package io.selvedge.sim;

import org.jspecify.annotations.NullMarked;
