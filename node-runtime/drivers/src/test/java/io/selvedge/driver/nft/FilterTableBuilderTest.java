// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.testing.Golden;
import io.selvedge.plan.FilterResource;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FilterTableBuilderTest {
  @Test
  void rendersWholeTable() {
    Golden.assertEquals(
        "nft/table.nft",
        FilterTableBuilder.of(NftContract.SKELETON, new MemoryNftTest().firstPlan())
            .replacementScript());
  }

  @Test
  void rejectsRuleInjectionThroughDeviceName() {
    var planned =
        new FilterResource.FixedRules(
            new TreeSet<>(List.of("x\" accept")),
            new TreeSet<>(),
            1,
            2,
            3,
            4,
            false,
            new TreeSet<>(),
            new TreeSet<>());
    assertThatThrownBy(() -> FilterTableBuilder.of(planned, List.of()).script())
        .hasMessageContaining("invalid network device name");
  }

  @Test
  void keepsDeviceNamesThatContainPlaceholders() {
    var planned =
        new FilterResource.FixedRules(
            new TreeSet<>(List.of("IPSEC0")),
            new TreeSet<>(List.of("VIP0")),
            1,
            2,
            3,
            4,
            false,
            new TreeSet<>(),
            new TreeSet<>());
    assertThat(FilterTableBuilder.of(planned, List.of()).script())
        .contains("\"VIP0\"", "\"IPSEC0\"")
        .doesNotContain("Vip", "ipSEC", "ip6SEC", "IP daddr", "IP saddr");
  }
}
