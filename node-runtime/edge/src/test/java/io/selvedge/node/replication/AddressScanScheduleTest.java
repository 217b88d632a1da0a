// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AddressScanScheduleTest {
    private final AtomicLong changes = new AtomicLong();
    private final AddressScanSchedule looks = new AddressScanSchedule(changes::get);

    @Test
    void isDueAtFirstAndAfterChangesAndFailures() {
        assertThat(looks.isDue()).isTrue();
        assertThat(looks.isDue()).isFalse();
        changes.incrementAndGet();
        assertThat(looks.isDue()).isTrue();
        assertThat(looks.isDue()).isFalse();
        looks.failed();
        assertThat(looks.isDue()).isTrue();
    }

    /**
     * A periodic scan is needed because the kernel or the kernel monitor may fail to report a change.
     */
    @Test
    void isDueNowAndThenWhoeverTells() {
        looks.isDue();
        for (int i = 0; i < AddressScanSchedule.RESTS; i++) {
            assertThat(looks.isDue()).isFalse();
        }
        assertThat(looks.isDue()).isTrue();
        assertThat(looks.isDue()).isFalse();
    }
}
