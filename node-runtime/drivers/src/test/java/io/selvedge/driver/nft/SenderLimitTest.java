// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.ratelimit.TokenBucketRate;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.gossip.GossipSettings;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/**
 * Tests that the nftables rate limit never drops packets from a sender that stays within the node
 * agent's own rate limit.
 */
public class SenderLimitTest {
  @Test
  void kernelLimitAllowsGossipWithinBudget() {
    assertLimitExceedsBudget(FloodLimits.NFT_GOSSIP, GossipSettings.DEFAULT.receiveRate());
  }

  /**
   * Asserts that a packet rate limit allows at least twice as many datagrams as a byte budget does.
   * Simulates a sender of the smallest datagrams at the highest allowed rate, first in one burst
   * and then for one minute.
   */
  public static void assertLimitExceedsBudget(TokenBucketRate limit, TokenBucketRate bytes) {
    var limiter = new KeyedLimiter<String>(bytes);
    int burstCount = 0;
    while (limiter.tryTake("edge1", GossipDatagram.cost(1), Instant.EPOCH)) {
      burstCount++;
    }
    int sustainedCount = 0;
    for (long millis = 1; millis <= 60_000; millis++) {
      while (limiter.tryTake("edge1", GossipDatagram.cost(1), Instant.ofEpochMilli(millis))) {
        sustainedCount++;
      }
    }
    assertThat(burstCount).isPositive().isLessThanOrEqualTo(limit.burst() / 2);
    assertThat(sustainedCount).isPositive().isLessThanOrEqualTo(60 * limit.tokens() / 2);
  }
}
