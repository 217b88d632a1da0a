// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.temporal.ChronoField;
import org.junit.jupiter.api.Test;

class EnumNamesTest {
  @Test
  void formatsTheConstantNameAndIgnoresToString() {
    assertThat(EnumNames.lower(ChronoField.DAY_OF_WEEK)).isEqualTo("day_of_week");
    assertThat(EnumNames.kebab(ChronoField.DAY_OF_WEEK)).isEqualTo("day-of-week");
  }
}
