// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.gossip.RateClass;
import java.time.Instant;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FloodDetectorTest {
    private static final IpAddress SENDER = IpAddress.parse("100.64.0.11");

    private static final int DELAY_SECONDS = 3;

    private RateClass tier = RateClass.EDGE;
    private final FloodDetector talkers = new FloodDetector(_ -> tier);
    private Instant now = Instant.EPOCH;

    @Test
    void anEdgeThatSendsAllItMayIsNoFlood() {
        IntStream.range(0, DELAY_SECONDS * FloodLimits.PEAK_SEND.tokens())
                .forEach(_ -> talkers.gossiped(SENDER, Instant.EPOCH));
        send(
                FloodLimits.PEAK_SEND.tokens(),
                FloodLimits.GOSSIP_SEND.burst() / FloodLimits.PEAK_SEND.tokens() - 1,
                talkers::gossiped);
        send(FloodLimits.GOSSIP_SEND.tokens(), 3_600, talkers::gossiped);
        send(
                FloodLimits.PEAK_SEND.tokens(),
                FloodLimits.GOSSIP_SEND.burst() / FloodLimits.PEAK_SEND.tokens(),
                talkers::reported);
        send(FloodLimits.REPORT_SEND.tokens(), 3_600, talkers::reported);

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
        send(FloodLimits.PEAK_SEND.tokens(), 3_600, heard(true));
        assertThat(talkers.take()).isEmpty();
    }

    @Test
    void aboveItItIsNotReadAndFarAboveItIsSlowed() {
        tier = RateClass.CONNECTOR;
        send(FloodLimits.FLOOD_CONNECTOR.tokens(), 60, talkers::reported);
        assertThat(talkers.reported(SENDER, now)).isFalse();
        assertThat(talkers.gossiped(SENDER, now)).isTrue();
        send(FloodLimits.FLOOD_CONNECTOR.tokens(), 2, talkers::gossiped);
        send(FloodLimits.FLOOD_CONNECTOR.tokens(), 60, heard(false));
        send(FloodLimits.PEAK_SEND.tokens(), 2, talkers::gossiped);
        send(FloodLimits.PEAK_SEND.tokens(), 60, heard(true));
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
