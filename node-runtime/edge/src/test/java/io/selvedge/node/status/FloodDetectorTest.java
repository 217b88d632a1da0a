// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static io.selvedge.replication.gossip.GossipSettings.TO_HUB_PEAK;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.gossip.RateClass;
import io.selvedge.report.OutboxSettings;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FloodDetectorTest {
    private static final IpAddress SENDER = IpAddress.parse("100.64.0.11");

    private RateClass tier = RateClass.EDGE;
    private final FloodDetector talkers = new FloodDetector(_ -> tier);
    private Instant now = Instant.EPOCH;

    @Test
    void anEdgeThatSendsAllItMayIsNoFlood() {
        IntStream.range(0, FloodDetector.LATE_SECONDS * TO_HUB_PEAK)
                .forEach(_ -> talkers.gossiped(SENDER, Instant.EPOCH));
        send(TO_HUB_PEAK, GossipSettings.TO_HUB_AT_ONCE / TO_HUB_PEAK - 1, talkers::gossiped);
        send(GossipSettings.TO_HUB_PER_SECOND, 3_600, talkers::gossiped);
        send(TO_HUB_PEAK, GossipSettings.TO_HUB_AT_ONCE / TO_HUB_PEAK, talkers::reported);
        send(OutboxSettings.BATCHES_PER_SECOND, 3_600, talkers::reported);

        assertThat(talkers.take()).isEmpty();
    }

    @Test
    void whoStaysBelowTheKernelsLimitIsFoundToo() {
        send(300, 3, talkers::gossiped);
        assertThat(talkers.take()).containsExactly(SENDER);
        assertThat(talkers.take()).isEmpty();

        send(100, 60, talkers::reported);
        assertThat(talkers.take()).containsExactly(SENDER);
    }

    @Test
    void aConnectorIsHeardAtItsPeakForGood() {
        tier = RateClass.CONNECTOR;
        send(TO_HUB_PEAK, 3_600, heard(true));
        assertThat(talkers.take()).isEmpty();
    }

    @Test
    void aboveItItIsNotReadAndFarAboveItIsSlowed() {
        tier = RateClass.CONNECTOR;
        send(FloodDetector.CONNECTOR_PER_SECOND, 60, talkers::reported);
        assertThat(talkers.reported(SENDER, now)).isFalse();
        assertThat(talkers.gossiped(SENDER, now)).isTrue();
        send(FloodDetector.CONNECTOR_PER_SECOND, 2, talkers::gossiped);
        send(FloodDetector.CONNECTOR_PER_SECOND, 60, heard(false));
        send(TO_HUB_PEAK, 2, talkers::gossiped);
        send(TO_HUB_PEAK, 60, heard(true));
        assertThat(talkers.take()).isEmpty();

        send(300, 4, talkers::gossiped);
        assertThat(talkers.take()).containsExactly(SENDER);
    }

    @Test
    void theAuthorityKeepsNoPace() {
        tier = RateClass.AUTHORITY;
        send(300, 60, heard(true));
        assertThat(talkers.take()).isEmpty();
    }

    private BiConsumer<IpAddress, Instant> heard(boolean expected) {
        return (from, at) -> assertThat(talkers.gossiped(from, at)).isEqualTo(expected);
    }

    private void send(int perSecond, int seconds, BiConsumer<IpAddress, Instant> door) {
        for (long i = 0; i < (long) perSecond * seconds; i++) {
            door.accept(SENDER, now.plusMillis(i * 1_000 / perSecond));
        }
        now = now.plusSeconds(seconds);
    }
}
