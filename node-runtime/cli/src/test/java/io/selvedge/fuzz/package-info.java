// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Fuzz tests that check that every parser of external input either accepts the input or rejects it
 * with its declared exception.
 *
 * <p>{@link io.selvedge.fuzz.FuzzTarget} lists the parsers. Each has a resource directory with a
 * corpus of inputs that reach deep into the code. {@link io.selvedge.fuzz.Fuzzing} searches for
 * more such inputs.
 */
@NullMarked
package io.selvedge.fuzz;

import org.jspecify.annotations.NullMarked;
