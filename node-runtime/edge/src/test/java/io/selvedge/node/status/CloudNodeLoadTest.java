// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CloudNodeLoadTest {
  @Test
  void warnsAtFourFifthsAndNamesTheRemedy() {
    assertThat(new CloudNodeLoad(799, 1_000, 399, 500, false).warning()).isNull();
    assertThat(new CloudNodeLoad(800, 1_000, 0, 500, false).warning())
        .asString()
        .contains("more memory");
    assertThat(new CloudNodeLoad(500, 1_000, 400, 500, false).warning())
        .asString()
        .contains("connectorWorkers");
    assertThat(new CloudNodeLoad(5_000, 10_000, 3_200, 4_000, false).warning())
        .asString()
        .contains("add connectors")
        .doesNotContain("connectorWorkers");
    assertThat(new CloudNodeLoad(500, 1_000, 400, 500, true).warning())
        .asString()
        .contains("keepConnected");
  }
}
