// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

/**
 * The length and the drop count of a queue.
 *
 * @param length the number of waiting items
 * @param shed the number of items dropped since the queue was created
 */
public record QueueStats(long length, long shed) {
  /**
   * Returns whether the queue is longer than random fluctuation would explain, that is, at least 16
   * items long.
   */
  public boolean isLong() {
    return length >= 16;
  }
}
