// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.driver.testing.Golden;
import io.selvedge.model.Cidr;
import io.selvedge.plan.FilterResource;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NftScriptTest {
    @Test
    void rendersWholeTable() {
        var counters = Map.of("pair_dropped", new NftCounter(7, 588));
        var planned = elements(new MemoryNftTest().firstPlan());
        Golden.assertEquals(
                "nft/table.nft",
                NftScript.replaceTable(
                        NftContract.SKELETON,
                        planned,
                        counters,
                        Map.of(
                                new DroppedTrafficPrefixes(
                                        Cidr.parse("10.244.3.0/24"), Cidr.parse("10.244.1.0/24")),
                                new NftCounter(7, 588))));
    }

    @Test
    void rendersIncrementalChange() {
        var before = NftIntervalMerger.of(elements(new MemoryNftTest().firstPlan()));
        var table =
                new NftTable(
                        before,
                        NftScript.SETS,
                        new TreeSet<>(),
                        true,
                        Map.of(),
                        Map.of(),
                        "anything");
        Golden.assertEquals(
                "nft/change.nft",
                NftScript.change(table, elements(new MemoryNftTest().secondPlan())));
        assertThat(NftScript.change(table, elements(new MemoryNftTest().firstPlan()))).isEmpty();
    }

    /**
     * Otherwise, the first packet of every newly denied pair would cause the filter to be rebuilt.
     */
    @Test
    void deniedPairCountersDoNotChangeFingerprint() throws IOException {
        var before = tableWithDeniedPairs("");
        var after =
                tableWithDeniedPairs(
                        """
                        ,"count":1,"elem":[{"elem":{"val":{"concat":["10.244.3.0","10.244.1.0"]},
                        "counter":{"packets":2,"bytes":168}}}]
                        """);
        assertThat(after.fingerprint()).isEqualTo(before.fingerprint());
        assertThat(after.cover()).isEqualTo(before.cover());
        var pair =
                new DroppedTrafficPrefixes(
                        Cidr.parse("10.244.3.0/24"), Cidr.parse("10.244.1.0/24"));
        assertThat(after.deniedPairs()).isEqualTo(Map.of(pair, new NftCounter(2, 168)));
    }

    private static NftTable tableWithDeniedPairs(String extraJson) throws IOException {
        return NftTable.parse(
                """
                {"nftables":[{"set":{"family":"inet","name":"denied4","table":"selvedge",
                "type":["ipv4_addr","ipv4_addr"],"handle":9,"size":1024,"flags":["dynamic"]%s}}]}
                """
                        .formatted(extraJson));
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
        assertThatThrownBy(() -> NftScript.replaceTable(planned, List.of()))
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
        assertThat(NftScript.replaceTable(planned, List.of()))
                .contains("\"VIP0\"", "\"IPSEC0\"")
                .doesNotContain("Vip", "ipSEC", "ip6SEC", "IP daddr", "IP saddr");
    }

    private static Collection<NftFilterElement> elements(List<FilterResource> resources) {
        return resources.stream().flatMap(NftFilterElement::of).toList();
    }
}
