// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The properties that the simulator verifies: safety invariants, checked after every event, and
 * liveness conditions, checked after faults have stopped.
 */
@NullMarked
package io.selvedge.sim.check;

import org.jspecify.annotations.NullMarked;
