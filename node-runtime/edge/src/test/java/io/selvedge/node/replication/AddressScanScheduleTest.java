// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AddressScanScheduleTest {
    private final AtomicLong changes = new AtomicLong();
    private final AddressScanSchedule schedule = new AddressScanSchedule(changes::get);

    @Test
    void isDueInitiallyAndAfterChangesAndFailures() {
        assertThat(schedule.isDue()).isTrue();
        assertThat(schedule.isDue()).isFalse();
        changes.incrementAndGet();
        assertThat(schedule.isDue()).isTrue();
        assertThat(schedule.isDue()).isFalse();
        schedule.failed();
        assertThat(schedule.isDue()).isTrue();
    }

    /**
     * A periodic scan is needed because the kernel or the kernel monitor may fail to report a
     * change.
     */
    @Test
    void isDuePeriodicallyWithoutChanges() {
        schedule.isDue();
        for (int i = 0; i < AddressScanSchedule.MAX_SKIPS; i++) {
            assertThat(schedule.isDue()).isFalse();
        }
        assertThat(schedule.isDue()).isTrue();
        assertThat(schedule.isDue()).isFalse();
    }
}
