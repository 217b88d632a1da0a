// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FabricViewUpdateDebouncerTest {
  private final FabricViewUpdateDebouncer debouncer = new FabricViewUpdateDebouncer();

  @Test
  void doesNotDelayOccasionalChanges() {
    for (long now = 0; now < 600_000; now += 1_000) {
      debouncer.stored(FabricViewUpdateDebouncer.PER_SECOND, now);
      assertThat(debouncer.delay(10_000, now)).isZero();
      debouncer.published(now);
    }
  }

  @Test
  void delaysBulkUpdateOnlyInLargeFabricAndThenResets() {
    debouncer.published(0);
    debouncer.stored(100_000, 0);

    assertThat(debouncer.delay(20, 0)).isZero();
    assertThat(debouncer.delay(1_000, 1_000)).hasSeconds(3);
    assertThat(debouncer.delay(100_000, 0)).hasSeconds(5);
    debouncer.published(8_000);
    assertThat(debouncer.delay(1_000, 8_000)).isZero();
  }
}
