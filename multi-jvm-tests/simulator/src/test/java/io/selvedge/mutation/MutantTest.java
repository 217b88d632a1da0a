// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class MutantTest {
  private static final Path PROJECT = Path.of("../..");

  /**
   * Detects outdated mutants early. Otherwise only the slow mutation test suite would report them.
   */
  @Test
  void everyMutantAppliesToCurrentSources() throws IOException {
    var mutants = Mutant.read(PROJECT.resolve(Mutations.LIST));

    assertThat(mutants).hasSizeGreaterThanOrEqualTo(50);
    for (var mutant : mutants) {
      assertThat(mutant.source(PROJECT)).contains(mutant.to());
      if (mutant.test() != null) {
        assertThat(PROJECT.resolve(mutant.test())).exists();
      }
    }
  }
}
