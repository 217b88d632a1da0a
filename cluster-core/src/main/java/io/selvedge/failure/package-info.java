// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Turns the failures of background work into problems of the node. */
@NullMarked
package io.selvedge.failure;

import org.jspecify.annotations.NullMarked;
