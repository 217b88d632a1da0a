// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import java.util.List;

/**
 * A benchmark that measures one build of Selvedge. Every run for the same build must return the
 * same quantities in the same order.
 */
public interface Benchmark {
  /**
   * Runs the benchmark once against a build and returns the measurements. The build may be an
   * earlier commit with different classes, so implementations must start it through its {@code
   * ./selvedge} launcher script.
   */
  List<BenchmarkMeasurement> measure(GitCheckout build);
}
