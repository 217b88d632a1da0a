// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The model of a weak link, which the simulator and the lab share. */
@NullMarked
package io.selvedge.sim.link;

import org.jspecify.annotations.NullMarked;
