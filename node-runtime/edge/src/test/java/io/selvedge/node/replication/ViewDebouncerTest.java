// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ViewDebouncerTest {
    private final ViewDebouncer pace = new ViewDebouncer();

    @Test
    void singleChangesNeverWait() {
        for (long now = 0; now < 600_000; now += 1_000) {
            pace.stored(ViewDebouncer.PER_SECOND, now);
            assertThat(pace.pause(10_000, now)).isZero();
            pace.told(now);
        }
    }

    @Test
    void q3_aBulkIsGatheredInALargeFabricAloneAndSoonForgotten() {
        pace.told(0);
        pace.stored(100_000, 0);

        assertThat(pace.pause(20, 0)).isZero();
        assertThat(pace.pause(1_000, 1_000)).hasSeconds(3);
        assertThat(pace.pause(100_000, 0)).hasSeconds(5);
        pace.told(8_000);
        assertThat(pace.pause(1_000, 8_000)).isZero();
    }
}
