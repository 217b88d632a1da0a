// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the text form of label selectors. */
class LabelSelectorTest {
  private static final Map<String, String> LABELS = Map.of("a.io/tier", "shop", "edge", "");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a.io/tier=shop|true",
        "a.io/tier == shop, edge|true",
        "a.io/tier!=shop|false",
        "ring!=1|true",
        "edge=|true",
        "!edge|false",
        "!ring,a.io/tier in (hq, shop)|true",
        "a.io/tier notin (hq,shop),edge|false",
        "ring|false"
      })
  void matchesLikeKubectl(String text, boolean matches) {
    var selector = LabelSelector.parse(text);
    assertThat(selector.matches(LABELS)).isEqualTo(matches);
    assertThat(LabelSelector.parse(selector.text())).isEqualTo(selector);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,", "=b", "a in b", "a in (b", "!a=b", "a b"})
  void rejectsMalformedSelector(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> LabelSelector.parse(text));
  }
}
