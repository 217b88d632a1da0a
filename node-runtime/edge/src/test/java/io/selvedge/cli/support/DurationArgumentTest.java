// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class DurationArgumentTest {
  private static final DurationArgument.TimeoutConverter TIMEOUT_CONVERTER =
      new DurationArgument.TimeoutConverter();

  @Test
  void parsesDurationWithSeveralUnits() {
    assertThat(DurationArgument.parse("1d12h")).isEqualTo(Duration.ofHours(36));
  }

  @ParameterizedTest
  @ValueSource(strings = {"soon", "0m", "", "10", "-1h", "99999999999999999999d"})
  void rejectsInvalidDurationWithExamples(String invalid) {
    assertThatThrownBy(() -> DurationArgument.parse(invalid))
        .hasMessageContaining("use a value such as 30m");
  }

  @ParameterizedTest
  @CsvSource({"0, PT0S", "120, PT2M", "90s, PT1M30S", "2m, PT2M"})
  void acceptsTimeoutAsPlainSeconds(String text, Duration expected) {
    assertThat(TIMEOUT_CONVERTER.convert(text)).isEqualTo(expected);
  }

  @Test
  void rejectsInvalidTimeout() {
    assertThatThrownBy(() -> TIMEOUT_CONVERTER.convert("a while"))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("'a while' is not a valid duration");
  }
}
