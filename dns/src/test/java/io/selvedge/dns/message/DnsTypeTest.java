// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DnsTypeTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 28, 9_999, 32_769, 65_535})
  void parsesTheNameOfEachType(int type) {
    assertThat(DnsType.parse(DnsType.name(type))).isEqualTo(type);
  }

  @Test
  void rejectsNumberThatExceedsSixteenBits() {
    assertThatIllegalArgumentException().isThrownBy(() -> DnsType.parse("TYPE65536"));
  }
}
