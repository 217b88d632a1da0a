// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.replication;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordType;
import java.util.List;
import org.junit.jupiter.api.Test;

class FabricViewUpdateDebouncerTest {
  private final FabricViewUpdateDebouncer debouncer = new FabricViewUpdateDebouncer();

  @Test
  void doesNotDelayOccasionalChanges() {
    for (long now = 0; now < 600_000; now += 1_000) {
      debouncer.stored(nCopies(FabricViewUpdateDebouncer.PER_SECOND, RecordType.ENDPOINT), now);
      assertThat(debouncer.delay(10_000, now)).isZero();
      debouncer.published(now);
    }
  }

  @Test
  void delaysBulkUpdateOnlyInLargeFabricAndThenResets() {
    debouncer.published(0);
    debouncer.stored(nCopies(100_000, RecordType.NODE_GRANT), 0);

    assertThat(debouncer.delay(20, 0)).isZero();
    assertThat(debouncer.delay(1_000, 1_000)).hasSeconds(3);
    assertThat(debouncer.delay(100_000, 0)).hasSeconds(5);
    debouncer.published(8_000);
    assertThat(debouncer.delay(1_000, 8_000)).isZero();
  }

  @Test
  void routineRecordsDoNotDelayCommunity() {
    debouncer.published(0);
    debouncer.stored(nCopies(1_000, RecordType.SERVICE_SPEC), 0);
    assertThat(debouncer.delay(10_000, 0)).isZero();
    debouncer.stored(nCopies(1_000, RecordType.ENDPOINT), 0);
    assertThat(debouncer.delay(10_000, 0)).isPositive();

    debouncer.stored(List.of(RecordType.COMMUNITY), 0);

    assertThat(debouncer.delay(10_000, 0)).isZero();
  }

  @Test
  void nothingDelaysRevocation() {
    debouncer.published(0);
    debouncer.stored(nCopies(1_000, RecordType.NODE_GRANT), 0);
    debouncer.stored(List.of(RecordType.REVOCATION), 0);

    assertThat(debouncer.delay(10_000, 0)).isZero();
  }
}
