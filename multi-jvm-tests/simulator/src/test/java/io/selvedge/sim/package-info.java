// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests that run the simulator: fault simulations with invariant checks, and the {@code simulate}
 * command on small fabrics.
 */
@NullMarked
package io.selvedge.sim;

import org.jspecify.annotations.NullMarked;
