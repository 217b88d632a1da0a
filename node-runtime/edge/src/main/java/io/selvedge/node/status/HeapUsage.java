// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.model.Problem;
import org.jspecify.annotations.Nullable;

/**
 * The use of the Java heap, in bytes.
 *
 * @param live the size of the objects that remained after the last full collection
 */
public record HeapUsage(long live, long limit) {
  /**
   * Returns whether the process is about to run out of memory. The alert has the same threshold.
   */
  public boolean isNearlyFull() {
    return live >= 0.7 * limit;
  }

  @Nullable Problem warning() {
    return isNearlyFull()
        ? Problem.warning(
                "the Java heap of %d MiB is nearly full, and the agent restarts when it is full"
                    .formatted(limit >> 20),
                "give the container or host more memory")
            .withDetails(
                "an edge uses at most 320 MiB, so reduce its Communities, Services or policies"
                    + " instead")
        : null;
  }
}
