// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * A simulated fabric whose nodes run the production code on simulated hosts, disks, clocks and
 * networks. The entry point is {@link io.selvedge.sim.world.SimulatedFabric}.
 */
@NullMarked
package io.selvedge.sim.world;

import org.jspecify.annotations.NullMarked;
