// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The {@code selvedge bench} commands, which measure the performance of this build and can compare
 * it with an earlier commit. A {@link io.selvedge.bench.Benchmark} runs a {@link
 * io.selvedge.bench.GitCheckout} through its launcher script, so it can measure builds whose
 * classes it does not know.
 */
@NullMarked
package io.selvedge.bench;

import org.jspecify.annotations.NullMarked;
