// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static io.selvedge.fabric.gossip.GossipSettings.TO_HUB_PEAK;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.fabric.gossip.GossipSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.report.OutboxSettings;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TalkersTest {
    private static final IpAddress EDGE = IpAddress.parse("100.64.0.11");

    private final Talkers talkers = new Talkers();
    private Instant now = Instant.EPOCH;

    @Test
    void anEdgeThatSendsAllItMayIsNoFlood() {
        IntStream.range(0, Talkers.LATE_SECONDS * TO_HUB_PEAK)
                .forEach(_ -> talkers.gossiped(EDGE, Instant.EPOCH));
        send(TO_HUB_PEAK, GossipSettings.TO_HUB_AT_ONCE / TO_HUB_PEAK - 1, talkers::gossiped);
        send(GossipSettings.TO_HUB_PER_SECOND, 3_600, talkers::gossiped);
        send(TO_HUB_PEAK, GossipSettings.TO_HUB_AT_ONCE / TO_HUB_PEAK, talkers::reported);
        send(OutboxSettings.BATCHES_PER_SECOND, 3_600, talkers::reported);

        assertThat(talkers.take()).isEmpty();
    }

    @Test
    void whoStaysBelowTheKernelsLimitIsFoundToo() {
        send(300, 3, talkers::gossiped);
        assertThat(talkers.take()).containsExactly(EDGE);
        assertThat(talkers.take()).isEmpty();

        send(100, 60, talkers::reported);
        assertThat(talkers.take()).containsExactly(EDGE);
    }

    private void send(int perSecond, int seconds, BiConsumer<IpAddress, Instant> door) {
        for (long i = 0; i < (long) perSecond * seconds; i++) {
            door.accept(EDGE, now.plusMillis(i * 1_000 / perSecond));
        }
        now = now.plusSeconds(seconds);
    }
}
