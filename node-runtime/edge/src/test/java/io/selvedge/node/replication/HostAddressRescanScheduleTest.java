// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HostAddressRescanScheduleTest {
  private final AtomicLong changes = new AtomicLong();
  private final HostAddressRescanSchedule schedule = new HostAddressRescanSchedule(changes::get);

  @Test
  void isDueInitiallyAndAfterChangesAndFailures() {
    assertThat(schedule.isDue(0)).isTrue();
    assertThat(schedule.isDue(0)).isFalse();
    changes.incrementAndGet();
    assertThat(schedule.isDue(0)).isTrue();
    assertThat(schedule.isDue(0)).isFalse();
    assertThat(schedule.isUpToDate()).isTrue();

    schedule.failed();
    assertThat(schedule.isUpToDate()).isFalse();
    assertThat(schedule.isDue(0)).isTrue();
  }

  /**
   * A periodic scan is needed because the kernel or the kernel monitor may fail to report a change.
   */
  @Test
  void isDuePeriodicallyWithoutChanges() {
    schedule.isDue(0);
    assertThat(schedule.isDue(28_000)).isFalse();

    assertThat(schedule.isDue(30_000)).isTrue();
    assertThat(schedule.isDue(30_000)).isFalse();
  }
}
