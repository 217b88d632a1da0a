// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;

/**
 * A benchmark that measures one build of Selvedge. Every run must return the same quantities in the
 * same order.
 */
public interface Benchmark {
    /**
     * Runs the benchmark once. Implementations invoke the build through its launcher script,
     * because its class layout is unknown.
     */
    List<Measurement> measure(GitCheckout build);
}
