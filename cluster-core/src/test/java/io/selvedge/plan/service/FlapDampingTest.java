// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import io.selvedge.paths.Health;
import io.selvedge.paths.liveness.RttEstimator;
import io.selvedge.plan.service.PeerLink.State;
import io.selvedge.replication.gossip.Statements;
import java.util.ArrayList;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the hysteresis of link health and of latency classes.
 */
class FlapDampingTest {
    private static final Subject PEER = Statements.node(2);
    private static final IpAddress ADDRESS = Statements.address(2);

    private final FlapDamping links = new FlapDamping();
    private final RttEstimator distances = new RttEstimator();
    private long now;

    @Test
    void aWayIsLeftAtOnceAndTrustedAgainAfterAWhile() {
        assertThat(is(Health.UNKNOWN, 0)).as("at startup").isEqualTo(State.SOUND);
        assertThat(is(Health.CARRIES, 1)).isEqualTo(State.SOUND);
        assertThat(is(Health.DEAD, 1)).isEqualTo(State.FALLEN);
        assertThat(is(Health.UNKNOWN, links.due(now) - now))
                .as("unknown health is not a recovery")
                .isEqualTo(State.DEAD);
        assertThat(is(Health.CARRIES, 1)).isEqualTo(State.SHAKY);
        assertThat(is(Health.CARRIES, links.due(now) - now)).isEqualTo(State.SOUND);
        assertThat(links.due(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aWayThatFlapsSoonGetsNothingUntilItRests() {
        var sound = new ArrayList<Boolean>();
        for (int flap = 0; flap < 8; flap++) {
            is(Health.CARRIES, 1_000);
            sound.add(is(Health.CARRIES, 5_000) == State.SOUND);
            is(Health.DEAD, 1);
        }
        assertThat(sound).containsExactly(true, true, true, false, false, false, false, false);
        is(Health.CARRIES, 1);
        is(Health.DEAD, FlapDamping.PROBATION_MAX_MILLIS + FlapDamping.FORGIVEN_MILLIS + 1);
        is(Health.CARRIES, 1);
        assertThat(is(Health.CARRIES, FlapDamping.PROBATION_MILLIS)).isEqualTo(State.SOUND);
    }

    @Test
    void aPeerIsFarWhenProbesInARowSaySoAndNearOnlyLater() {
        assertThat(distance(900, 900, 900, 900, 1, 900)).as("spikes").isZero();
        assertThat(distance(100, 120, 400, 110)).isEqualTo(3);
        assertThat(distance(1, 1, 1, 1, 1, 1, 1)).isEqualTo(3);
        now += 60_000;
        assertThat(distance(60, 135, 60, 60, 60, 60, 60, 135, 135, 135, 135, 135))
                .as("at the boundary between two classes")
                .isEqualTo(3);
        assertThat(distance(1, 1, 1, 1, 1)).isZero();
    }

    private State is(Health health, long later) {
        now += later;
        links.probed(Map.of(PEER, new FlapDamping.Probed(health, 0)), now);
        return Objects.requireNonNull(links.at(now).get(PEER)).state();
    }

    private int distance(int... roundTrips) {
        IntStream.of(roundTrips).forEach(millis -> distances.answered(ADDRESS, millis, now++));
        return distances.of(ADDRESS);
    }
}
