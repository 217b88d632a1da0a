// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProblemTest {
  @Test
  void omitsWholeFixIfLineIsTooLong() {
    var problem = Problem.error("packets are\ndropped", "run 'nft list ruleset'");

    assertThat(problem.toLine(43)).isEqualTo("packets are dropped; run 'nft list ruleset'");
    assertThat(problem.toLine(42)).isEqualTo("packets are dropped");
    assertThat(problem.toLine(8)).isEqualTo("packets…");
  }
}
