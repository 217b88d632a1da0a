// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.testing.Golden;
import io.selvedge.plan.PacketFilterResource;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NftFilterTableBuilderTest {
  @Test
  void rendersWholeTable() {
    Golden.assertEquals(
        "nft/table.nft",
        NftFilterTableBuilder.of(NftContract.SKELETON, new MemoryNftTest().firstPlan())
            .replacementScript());
  }

  @Test
  void rejectsRuleInjectionThroughDeviceName() {
    var planned =
        new PacketFilterResource.FixedRules(
            new TreeSet<>(List.of("x\" accept")),
            new TreeSet<>(),
            1,
            2,
            3,
            List.of(4),
            false,
            new TreeSet<>(),
            new TreeSet<>());
    assertThatThrownBy(() -> NftFilterTableBuilder.of(planned, List.of()).script())
        .hasMessageContaining("invalid network device name");
  }

  @Test
  void keepsDeviceNamesThatContainPlaceholders() {
    var planned =
        new PacketFilterResource.FixedRules(
            new TreeSet<>(List.of("IPSEC0")),
            new TreeSet<>(List.of("VIP0")),
            1,
            2,
            3,
            List.of(4),
            false,
            new TreeSet<>(),
            new TreeSet<>());
    assertThat(NftFilterTableBuilder.of(planned, List.of()).script())
        .contains("\"VIP0\"", "\"IPSEC0\"")
        .doesNotContain("Vip", "ipSEC", "ip6SEC", "IP daddr", "IP saddr");
  }
}
