// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import io.selvedge.replication.gossip.GossipRateLimitTier;
import java.time.Duration;

/**
 * The size limits and retransmission settings of an outbox.
 *
 * @param bytesMax the maximum size of the stored reports on the heap, and approximately on disk, in
 *     bytes
 * @param datagram the target maximum size of a batch in bytes, excluding its envelope
 * @param window the maximum number of unacknowledged batches
 * @param resendMin the initial acknowledgement timeout, which doubles after each timeout
 * @param resendMax the maximum acknowledgement timeout
 * @param tier the node's rate class; all nodes except connectors and cloud nodes limit themselves
 *     to a {@link NodeReportQuota}
 */
public record OutboxSettings(
    long bytesMax,
    int datagram,
    int window,
    Duration resendMin,
    Duration resendMax,
    GossipRateLimitTier tier) {
  public static final OutboxSettings DEFAULT =
      new OutboxSettings(
          1 << 20,
          1_090,
          16,
          Duration.ofMillis(500),
          Duration.ofSeconds(15),
          GossipRateLimitTier.AUTHORITY);

  public OutboxSettings with(long bytesMax, GossipRateLimitTier tier) {
    return new OutboxSettings(bytesMax, datagram, window, resendMin, resendMax, tier);
  }
}
