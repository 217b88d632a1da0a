// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Tests of the components of the scale simulator. */
@NullMarked
package io.selvedge.sim.scale;

import org.jspecify.annotations.NullMarked;
