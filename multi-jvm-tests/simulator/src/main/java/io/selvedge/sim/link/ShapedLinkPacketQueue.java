// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.link;

import io.selvedge.sim.link.LinkProfile.Setting;
import java.util.SplittableRandom;

/**
 * One direction of a link, which decides whether and when each packet arrives. Without {@code
 * reorder}, packets keep their order, also when the profile changes. Not thread-safe. Times are
 * milliseconds on a monotonic clock.
 */
public final class ShapedLinkPacketQueue {
  /** The result for a packet that does not arrive. */
  public static final double LOST = Double.POSITIVE_INFINITY;

  private static final int STALL_PERIOD_MILLIS = 30_000;

  private final SplittableRandom random;
  private final int stallOffset;
  private double freeAt = Double.NEGATIVE_INFINITY;
  private double lastArrival = Double.NEGATIVE_INFINITY;
  private boolean inBurst;

  /**
   * Creates an empty queue.
   *
   * @param link identifies the link; both of its directions stall at the same time
   * @param seed determines the losses and the jitter
   */
  public ShapedLinkPacketQueue(int link, long seed) {
    this.random = new SplittableRandom(seed);
    this.stallOffset = new SplittableRandom(link).nextInt(STALL_PERIOD_MILLIS);
  }

  /** Returns the time at which a packet that is sent now arrives, or {@link #LOST}. */
  public double send(LinkProfile profile, int bytes, double now) {
    double start = Math.max(now, freeAt);
    double stall = profile.get(Setting.STALL);
    if (start - now > profile.get(Setting.QUEUE) + stall) {
      return LOST;
    }
    double stalled = Math.max(0, stall - (start + stallOffset) % STALL_PERIOD_MILLIS);
    freeAt = start + stalled + bytes * Byte.SIZE / profile.get(Setting.RATE);
    if (loses(profile.get(Setting.LOSS), profile.get(Setting.BURST))) {
      return LOST;
    }
    if (happens(profile.get(Setting.REORDER))) {
      return freeAt;
    }
    double jitter = profile.get(Setting.JITTER) * (2 * random.nextDouble() - 1);
    double delay = Math.max(0, profile.get(Setting.DELAY) + jitter);
    lastArrival = Math.max(lastArrival, freeAt + delay);
    return lastArrival;
  }

  /** Decides how often a packet that is not lost arrives. */
  public int copies(LinkProfile profile) {
    return happens(profile.get(Setting.DUPLICATE)) ? 2 : 1;
  }

  private boolean happens(double chance) {
    return chance > 0 && random.nextDouble() < chance;
  }

  /** Implements the simple Gilbert model, in which the link loses all packets or none. */
  private boolean loses(double loss, double burst) {
    double chance = loss;
    if (burst > 1) {
      chance = inBurst ? 1 - 1 / burst : loss / (1 - loss) / burst;
    }
    inBurst = random.nextDouble() < chance;
    return inBurst;
  }
}
