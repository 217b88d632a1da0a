// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class SeedNodesTest {
  private static final IpAddress C1 = IpAddress.parse("100.71.0.9");
  private static final IpAddress C2 = IpAddress.parse("100.71.0.10");
  private static final IpAddress E1 = IpAddress.parse("100.71.0.1");

  private final SeedNodes seeds = new SeedNodes(List.of(C2, C1));

  @Test
  void nodeListsItselfFirstOnlyIfItMayFormCluster() {
    assertThat(seeds.orderFor(C2, true)).containsExactly(C2, C1);
    assertThat(seeds.orderFor(C1, false)).containsExactly(C2);
    assertThat(new SeedNodes(List.of()).orderFor(C1, true)).containsExactly(C1);
  }

  @Test
  void ranksByAddress() {
    assertThat(List.of(E1, C1, C2)).map(seeds::rank).containsExactly(0, 0, 1);
  }
}
