// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProbeRateControllerTest {
  private static final long ALERT = ProbeRateController.FAST_MODE_MILLIS;

  private final AtomicLong now = new AtomicLong(1_000_000);
  private final AtomicInteger notifications = new AtomicInteger();
  private final AtomicBoolean busy = new AtomicBoolean();
  private final ProbeRateController probeRate =
      new ProbeRateController(now::get, busy::get, new PodTrafficIdleTracker(now::get));

  @Test
  void alertNotifiesOnceAndExpires() {
    probeRate.addListener(notifications::incrementAndGet);
    assertThat(probeRate.isFast()).isFalse();

    probeRate.startFastMode();
    probeRate.startFastMode();
    assertThat(probeRate.isFast()).isTrue();
    assertThat(notifications).hasValue(1);

    now.addAndGet(ALERT);
    assertThat(probeRate.isFast()).isFalse();
  }

  @Test
  void consecutiveAlertsLastLonger() {
    probeRate.startFastMode();
    now.addAndGet(ALERT);
    probeRate.startFastMode();
    now.addAndGet(2 * ALERT - 1);
    assertThat(probeRate.isFast()).isTrue();
    now.addAndGet(1);
    assertThat(probeRate.isFast()).isFalse();

    now.addAndGet(10 * ALERT);
    probeRate.startFastMode();
    now.addAndGet(ALERT);
    assertThat(probeRate.isFast()).isFalse();
  }

  @Test
  void slowsProbesButKeepsProbeCountWhenOverloaded() {
    probeRate.startFastMode();
    int quick = probeRate.periodMillis();
    now.addAndGet(10 * ALERT);

    busy.set(true);
    probeRate.startFastMode();
    int slow = probeRate.periodMillis();
    assertThat(slow).isGreaterThan(4 * quick);
    now.addAndGet((long) ProbeRateController.BURST_PROBES * slow - 1);
    assertThat(probeRate.isFast()).isTrue();
    now.addAndGet(1);
    assertThat(probeRate.isFast()).isFalse();
  }

  @Test
  void capsTotalProbeRateWhenOverloaded() {
    var busy = new ProbeRateController(() -> 0, () -> true, new PodTrafficIdleTracker(() -> 0));
    busy.addAddresses(30);
    busy.startFastMode();

    assertThat(30 * 1_000 / busy.periodMillis()).isEqualTo(25);
  }

  @Test
  void followsSlowPathUntilFastPathIsSuspect() {
    probeRate.startFastMode(4_000);
    probeRate.startFastMode();
    assertThat(probeRate.periodMillis()).isEqualTo(500);

    probeRate.startFastMode(201);
    assertThat(probeRate.periodMillis()).isEqualTo(80);
  }
}
