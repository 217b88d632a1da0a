// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * A simulated host: kernel state that survives a restart of the node agent, and the faults that can
 * be injected into its drivers.
 */
@NullMarked
package io.selvedge.sim.host;

import org.jspecify.annotations.NullMarked;
