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
    void lowestCloudNodeListsItselfFirst() {
        assertThat(seeds.orderFor(C1, true, true)).containsExactly(C1, C2);
    }

    @Test
    void cloudNodeOmitsItselfUnlessItMayFormCluster() {
        assertThat(seeds.orderFor(C1, true, false)).containsExactly(C2);
        assertThat(seeds.orderFor(C2, true, true)).containsExactly(C1);
    }

    @Test
    void edgeUsesOnlyCloudNodesAsSeeds() {
        assertThat(seeds.orderFor(E1, false, true)).containsExactly(C1, C2);
        assertThat(new SeedNodes(List.of(E1)).orderFor(E1, false, true)).isEmpty();
    }

    @Test
    void cloudNodeIncludesItselfWhenRecordsOmitIt() {
        assertThat(new SeedNodes(List.of()).orderFor(C1, true, true)).containsExactly(C1);
    }
}
