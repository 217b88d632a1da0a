// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.fabedge;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests that only FabEdge's chains are removed from, and restored to, a host's iptables rules. */
class FabEdgeIptablesScriptsTest {
  private static final String SAVED =
      """
      *filter
      :FORWARD ACCEPT [0:0]
      :DOCKER - [0:0]
      :FABEDGE-FORWARD - [0:0]
      -A FORWARD -j DOCKER
      -A FORWARD -j FABEDGE-FORWARD
      -A FABEDGE-FORWARD -s 10.244.3.0/24 -j ACCEPT
      COMMIT
      *raw
      :OUTPUT ACCEPT [0:0]
      COMMIT
      """;

  @Test
  void removesAndRestoresOnlyFabEdgeChains() {
    var chains = FabEdgeIptablesScripts.parse(SAVED);
    assertThat(chains.removal())
        .isEqualTo(
            """
            *filter
            -D FORWARD -j FABEDGE-FORWARD
            -F FABEDGE-FORWARD
            -X FABEDGE-FORWARD
            COMMIT
            """);
    assertThat(chains.restoration())
        .contains("-A FORWARD -j FABEDGE-FORWARD", "-j ACCEPT")
        .doesNotContain("DOCKER", "raw");
  }

  @Test
  void keepsForwardChainWhenForwardPolicyIsDrop() {
    assertThat(
            FabEdgeIptablesScripts.parse(SAVED.replace(":FORWARD ACCEPT", ":FORWARD DROP"))
                .removal())
        .isEmpty();
  }
}
