// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CanonicalTextEncoderTest {
  private record Old(String name, int count) {}

  private record Newer(
      int count, boolean added, SortedSet<String> more, @Nullable Old inner, String name) {}

  @Test
  void ignoresAddedFieldsWithDefaultValues() {
    var old = CanonicalTextEncoder.of(new Old("a", 7));

    assertThat(CanonicalTextEncoder.of(new Newer(7, false, new TreeSet<>(), null, "a")))
        .isEqualTo(old);
    assertThat(CanonicalTextEncoder.of(new Newer(7, true, new TreeSet<>(), null, "a")))
        .isNotEqualTo(old);
    assertThat(CanonicalTextEncoder.of(new Newer(7, false, new TreeSet<>(List.of("")), null, "a")))
        .isNotEqualTo(old);
  }

  @Test
  void encodesStringBoundariesUnambiguously() {
    assertThat(CanonicalTextEncoder.of(List.of("a", "b")))
        .isNotEqualTo(CanonicalTextEncoder.of(List.of("a1:b")));
    assertThat(CanonicalTextEncoder.of(List.of("ab", "")))
        .isNotEqualTo(CanonicalTextEncoder.of(List.of("a", "b")));
  }
}
