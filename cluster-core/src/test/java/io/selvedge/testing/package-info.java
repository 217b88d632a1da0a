// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Shared helpers for record tests: generators of model values, and deterministic keys. */
@NullMarked
package io.selvedge.testing;

import org.jspecify.annotations.NullMarked;
