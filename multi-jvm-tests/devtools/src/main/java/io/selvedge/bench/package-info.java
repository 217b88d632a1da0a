// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The {@code selvedge bench} commands, which measure the performance of this build and can compare
 * it with an earlier commit. The classes of that commit may differ from the current classes. A
 * {@link io.selvedge.bench.Benchmark} therefore runs each {@link io.selvedge.bench.GitCheckout}
 * only through its launcher script.
 */
@NullMarked
package io.selvedge.bench;

import org.jspecify.annotations.NullMarked;
