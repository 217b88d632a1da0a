// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HealthProbeHistoryTest {
    private static final IpAddress PEER = IpAddress.parse("10.244.2.254");

    private final HealthProbeHistory proofs = new HealthProbeHistory();

    @Test
    void nothingIsKnownBeforeTheFirstAnswer() {
        assertThat(proofs.of(PEER, 10)).isEqualTo(HealthProbeHistory.Proof.NONE);
        proofs.missed(PEER, 1);
        assertThat(proofs.of(PEER, 10).health()).isEqualTo(Health.UNKNOWN);
        proofs.answered(PEER, 2);
        assertThat(proofs.of(PEER, 10))
                .isEqualTo(new HealthProbeHistory.Proof(Health.CARRIES, 2, 0));
    }

    @Test
    void fourMissedInARowAreDeadAndOneAnswerBeginsAnew() {
        proofs.answered(PEER, 0);
        for (int i = 1; i < HealthProbeHistory.MISSED_DEAD; i++) {
            proofs.missed(PEER, i);
            assertThat(proofs.of(PEER, i).health()).isNotEqualTo(Health.DEAD);
        }
        proofs.missed(PEER, 9);
        assertThat(proofs.of(PEER, 10).health()).isEqualTo(Health.DEAD);
        assertThat(proofs.of(PEER, 10).provenAt()).isZero();
        proofs.answered(PEER, 10);
        assertThat(proofs.of(PEER, 10))
                .isEqualTo(new HealthProbeHistory.Proof(Health.CARRIES, 10, 0));
    }

    @Test
    void aWayThatLosesSomeIsDegradedUntilTheyAreLongAgo() {
        for (int i = 0; i < 2 * HealthProbeHistory.MISSED_DEGRADED; i++) {
            if (i % 2 == 0) {
                proofs.answered(PEER, i);
            } else {
                proofs.missed(PEER, i);
            }
        }
        proofs.answered(PEER, 9);
        assertThat(proofs.of(PEER, 10).health()).isEqualTo(Health.DEGRADED);
        for (int i = 0; i < HealthProbeHistory.REMEMBERED; i++) {
            proofs.answered(PEER, i);
        }
        assertThat(proofs.of(PEER, 10).health()).isEqualTo(Health.CARRIES);
    }

    /**
     * The prober may have exited, so missing results give no information about the path.
     */
    @Test
    void withoutNewsNothingIsKnown() {
        proofs.answered(PEER, 0);
        assertThat(proofs.of(PEER, HealthProbeHistory.SILENT_MILLIS).health())
                .isEqualTo(Health.CARRIES);
        assertThat(proofs.of(PEER, HealthProbeHistory.SILENT_MILLIS + 1))
                .isEqualTo(new HealthProbeHistory.Proof(Health.UNKNOWN, 0, 0));
    }

    @Test
    void whoIsAskedNoMoreIsForgotten() {
        proofs.answered(PEER, 1);
        proofs.retain(Set.of());
        assertThat(proofs.of(PEER, 10)).isEqualTo(HealthProbeHistory.Proof.NONE);
    }
}
