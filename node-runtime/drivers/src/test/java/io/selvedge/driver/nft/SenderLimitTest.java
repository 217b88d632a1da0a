// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.KeyedLimiter;
import io.selvedge.ratelimit.Rate;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.SignedDatagram;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** The kernel cuts off nobody to whom the node itself would still listen. */
public class SenderLimitTest {
    @Test
    void whoeverGossipsWithinItsBudgetIsHeard() {
        assertLoose(FloodLimits.NFT_GOSSIP, GossipSettings.DEFAULT.receiveRate());
    }

    /** Sends the shortest datagrams as fast as it can, first at once and then for a minute. */
    public static void assertLoose(Rate limit, Rate bytes) {
        var rates = new KeyedLimiter<String>(bytes);
        int atOnce = 0;
        while (rates.tryTake("edge1", SignedDatagram.cost(1), Instant.EPOCH)) {
            atOnce++;
        }
        int later = 0;
        for (long millis = 1; millis <= 60_000; millis++) {
            while (rates.tryTake("edge1", SignedDatagram.cost(1), Instant.ofEpochMilli(millis))) {
                later++;
            }
        }
        assertThat(atOnce).isPositive().isLessThanOrEqualTo(limit.burst() / 2);
        assertThat(later).isPositive().isLessThanOrEqualTo(60 * limit.tokens() / 2);
    }
}
