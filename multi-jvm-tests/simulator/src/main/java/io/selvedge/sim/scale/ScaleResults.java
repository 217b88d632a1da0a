// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import org.jspecify.annotations.Nullable;

/**
 * The results of one scale simulation.
 *
 * @param heapBytesPerNode the heap that one edge uses for records, view and gossip state when it
 *     shares no objects with other nodes
 * @param recovery the recovery from the partition, or null if the fabric was not partitioned
 */
record ScaleResults(
    ScaleSettings settings,
    PropagationStats inScope,
    PropagationStats fabricWide,
    IdleTraffic idle,
    PlannerTimingMeasurement plan,
    long heapBytesPerNode,
    @Nullable Recovery recovery,
    RunCost cost) {

  /**
   * Propagation statistics for a series of changes.
   *
   * @param incomplete the number of changes that had not reached all subscribers when the wait
   *     timed out
   * @param subscribers the average number of nodes that must receive a change
   * @param complete the time until the last subscriber stored a change, over all changes
   * @param arrival the time until a subscriber stored a change, over all changes and subscribers
   * @param bytesPerChange the bytes that all nodes together sent and received because of one change
   */
  record PropagationStats(
      int changes,
      int incomplete,
      double subscribers,
      Quantiles complete,
      Quantiles arrival,
      double bytesPerChange) {}

  /** The gossip traffic of an idle fabric, in bytes sent and received per node and second. */
  record IdleTraffic(double mean, double p99, double connector, double lan) {}

  /**
   * The recovery of a simulated fabric after a network partition has ended.
   *
   * @param changes the number of changes made in the two halves during the partition
   * @param converged whether the records converged before the timeout
   */
  record Recovery(double seconds, int changes, boolean converged) {}

  /**
   * The time and memory that the simulation itself used, and the amount of activity that it
   * simulated.
   */
  record RunCost(double wallSeconds, long peakHeapBytes, long virtualSeconds, long datagrams) {}
}
