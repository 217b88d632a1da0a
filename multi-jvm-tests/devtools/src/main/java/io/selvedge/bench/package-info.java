// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * {@code selvedge bench}: what this build costs and, beside it, what a former commit did. A {@link
 * io.selvedge.bench.Benchmark} works a {@link io.selvedge.bench.Checkout} by its launcher alone, so
 * it measures builds whose classes it does not know.
 */
@NullMarked
package io.selvedge.bench;

import org.jspecify.annotations.NullMarked;
