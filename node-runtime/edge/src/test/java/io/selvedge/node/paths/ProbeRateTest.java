// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProbeRateTest {
    private static final long ALERT = ProbeRate.ALERT_MILLIS;

    private final AtomicLong now = new AtomicLong(1_000_000);
    private final AtomicInteger told = new AtomicInteger();
    private final AtomicBoolean busy = new AtomicBoolean();
    private final ProbeRate alertness = new ProbeRate(now::get, busy::get);

    @Test
    void anAlertPassesAndIsToldOnce() {
        alertness.onAlert(told::incrementAndGet);
        assertThat(alertness.isAlert()).isFalse();

        alertness.raise();
        alertness.raise();
        assertThat(alertness.isAlert()).isTrue();
        assertThat(told).hasValue(1);

        now.addAndGet(ALERT);
        assertThat(alertness.isAlert()).isFalse();
    }

    @Test
    void alertsThatFollowEachOtherLastLonger() {
        alertness.raise();
        now.addAndGet(ALERT);
        alertness.raise();
        now.addAndGet(2 * ALERT - 1);
        assertThat(alertness.isAlert()).isTrue();
        now.addAndGet(1);
        assertThat(alertness.isAlert()).isFalse();

        now.addAndGet(10 * ALERT);
        alertness.raise();
        now.addAndGet(ALERT);
        assertThat(alertness.isAlert()).isFalse();
    }

    @Test
    void onABusyMachineProbesAreFewerAndNoneIsMissing() {
        alertness.raise();
        int quick = alertness.periodMillis();
        now.addAndGet(10 * ALERT);

        busy.set(true);
        alertness.raise();
        int slow = alertness.periodMillis();
        assertThat(slow).isGreaterThan(4 * quick);
        now.addAndGet((long) ProbeRate.PROBES * slow - 1);
        assertThat(alertness.isAlert()).isTrue();
        now.addAndGet(1);
        assertThat(alertness.isAlert()).isFalse();
    }

    @Test
    void aBusyNodeSendsNoMoreProbesForHavingMorePeers() {
        var busy = new ProbeRate(() -> 0, () -> true);
        busy.count(30);
        busy.raise();

        assertThat(30 * 1_000 / busy.periodMillis()).isEqualTo(25);
    }
}
