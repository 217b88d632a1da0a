// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

/**
 * The impairments that a simulated link applies to each datagram. Rates are probabilities from 0 to
 * 1.
 *
 * @param delayMillis the minimum one-way delay
 * @param jitterMillis the maximum random delay added to the minimum
 * @param late the rate of datagrams that are delayed by another 1 to 5 seconds and so arrive out of
 *     order
 * @param bytesPerSecond the bandwidth limit, or zero for no limit
 */
public record LinkFaults(
    double loss,
    int delayMillis,
    int jitterMillis,
    double duplicate,
    double late,
    double corrupt,
    int bytesPerSecond) {
  /** The settings of a healthy link, with a short delay and no faults. */
  public static final LinkFaults NONE = new LinkFaults(0, 5, 5, 0, 0, 0, 0);

  /**
   * Returns link settings with the same delay and jitter, the given loss rate, and no other faults.
   */
  public LinkFaults withOnlyLoss(double rate) {
    return new LinkFaults(rate, delayMillis, jitterMillis, 0, 0, 0, 0);
  }
}
