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
    private static final DurationArgument.Patience PATIENCE = new DurationArgument.Patience();

    @Test
    void tellsHowLongSomethingLasts() {
        assertThat(DurationArgument.parse("1d12h")).isEqualTo(Duration.ofHours(36));
    }

    @ParameterizedTest
    @ValueSource(strings = {"soon", "0m", "", "10", "-1h", "99999999999999999999d"})
    void otherFormsAreRefusedWithExamples(String wrong) {
        assertThatThrownBy(() -> DurationArgument.parse(wrong)).hasMessageContaining("write 30m");
    }

    @ParameterizedTest
    @CsvSource({"0, PT0S", "120, PT2M", "90s, PT1M30S", "2m, PT2M"})
    void patienceIsAlsoOfSecondsAlone(String text, Duration patience) {
        assertThat(PATIENCE.convert(text)).isEqualTo(patience);
    }

    @Test
    void impatienceIsTold() {
        assertThatThrownBy(() -> PATIENCE.convert("a while"))
                .isInstanceOf(TypeConversionException.class)
                .hasMessageContaining("'a while' is no length of time");
    }
}
