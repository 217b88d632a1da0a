// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AwaitTest {
  @Test
  void requireReturnsWhenTheConditionIsTrue() {
    assertThatCode(() -> Await.require(Duration.ZERO, "timed out", () -> true))
        .doesNotThrowAnyException();
  }

  @Test
  void requireThrowsTheMessageOnTimeout() {
    assertThatThrownBy(() -> Await.require(Duration.ZERO, "timed out", () -> false))
        .isInstanceOf(LabException.class)
        .hasMessage("timed out");
  }
}
