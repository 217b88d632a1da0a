// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.paths.MeteredUplinkBudget.CounterReading;
import io.selvedge.paths.MeteredUplinkBudget.Usage;
import java.time.LocalDate;
import org.junit.jupiter.api.Test;

class MeteredUplinkBudgetTest {
  private static final LocalDate DAY = LocalDate.parse("2027-01-14");

  private final MeteredUplinkBudget budget = new MeteredUplinkBudget(1_000, 15);
  private final Usage usage =
      budget.after(
          budget.first(new CounterReading("a", 5_000), DAY), new CounterReading("a", 5_600), DAY);

  @Test
  void accumulatesUsageAcrossReboot() {
    assertThat(usage.bytes()).isEqualTo(600);
    assertThat(budget.isExhausted(usage)).isFalse();
    assertThat(budget.isExhausted(budget.after(usage, new CounterReading("b", 400), DAY))).isTrue();
    assertThat(budget.after(usage, new CounterReading("b", 5_700), DAY).bytes()).isEqualTo(6_300);
  }

  @Test
  void resetsOnResetDayButNotWhenClockIsUnset() {
    assertThat(budget.after(usage, new CounterReading("a", 5_610), DAY.plusDays(1)))
        .returns(10L, Usage::bytes)
        .returns(DAY.plusDays(1), Usage::since);
    assertThat(
            budget.after(budget.after(usage, usage.last(), DAY.minusMonths(3)), usage.last(), DAY))
        .isEqualTo(usage);
  }
}
