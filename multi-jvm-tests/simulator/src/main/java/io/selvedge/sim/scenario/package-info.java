// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Simulation scenarios as plain data: the nodes, the sites and the timed events. {@link
 * io.selvedge.sim.scenario.ScenarioGenerator} generates a scenario from a seed.
 */
@NullMarked
package io.selvedge.sim.scenario;

import org.jspecify.annotations.NullMarked;
