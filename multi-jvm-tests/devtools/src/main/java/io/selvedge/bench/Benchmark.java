// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;

/** Measures a build once. Every measurement tells the same quantities, in the same order. */
public interface Benchmark {
    /** Works the build by its launcher, for the layout of its classes is not known. */
    List<Measurement> measure(Checkout build);
}
