// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the filtering of ip-monitor(8) output. A host that often starts and stops containers
 * produces many irrelevant events.
 */
class KernelMonitorTest {
    private final Predicate<String> isRelevant =
            KernelMonitor.driftFilter(Set.of("cni0", "ipsec0")).asMatchPredicate();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2: cni0: <BROADCAST,MULTICAST> mtu 1500 qdisc noop state DOWN group default",
                "Deleted 2: cni0    inet 10.1.1.1/24 scope global cni0",
                "Deleted 7: ipsec0: <POINTOPOINT,UP> mtu 1400 qdisc noop state DOWN",
                "Deleted 4: veth1@if2: <BROADCAST,UP> mtu 1500 master cni0 state UP ",
                "4: veth1@if2: <BROADCAST,MULTICAST> mtu 1400 master cni0 state DOWN ",
                "7: ipsec0: <POINTOPOINT,UP,LOWER_UP> mtu 1200 qdisc pfifo_fast state UNKNOWN",
                "Deleted 10.1.1.0/24 dev cni0 proto kernel scope link src 10.1.1.1 ",
                "inet cni0 forwarding off ",
                "inet all forwarding off ",
                "inet cni0 rp_filter strict ",
                "Deleted 100:\tfrom all to 10.2.0.0/16 lookup main proto 83",
                "Deleted 10.244.2.0/24 dev ipsec0 table 219 proto 83 src 10.244.1.1 ",
                "10.244.2.128/25 dev eth0 table 219 scope link ",
                "Deleted 10.244.2.128/25 dev eth0 table 219 scope link "
            })
    void matchesLossOfManagedResourcesAndConflictingRoutes(String line) {
        assertThat(isRelevant).accepts(line);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "4: veth1@veth2: <BROADCAST,UP> mtu 1500 master cni0 state LOWERLAYERDOWN",
                "7: ipsec0: <POINTOPOINT,UP,LOWER_UP> mtu 1400 qdisc pfifo_fast state UNKNOWN",
                "inet veth1 forwarding off ",
                "inet cni0 forwarding on ",
                "2: cni0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 event FEATURE CHANGE",
                "2: cni0    inet 10.1.1.1/24 scope global cni0",
                "10.244.2.0/24 dev ipsec0 table 219 proto 83 src 10.244.1.1 ",
                "2: cni01: <BROADCAST,MULTICAST> mtu 1500 qdisc noop state DOWN",
                "172.17.0.0/16 dev docker0 proto kernel scope link src 172.17.0.1 linkdown ",
                "Deleted 192.0.2.0/24 via 10.0.0.1 dev eth0 proto bird metric 32 "
            })
    void ignoresUnrelatedEventsAndManagedAdditions(String line) {
        assertThat(isRelevant).rejects(line);
    }

    @Test
    void extractsTableFromDeletionEvent() {
        for (var line :
                List.of(
                        "Deleted 220:\tfrom all lookup 220",
                        "Deleted fd00:244::/48 dev ipsec0 table 220 proto static metric 1024 pref medium")) {
            assertThat(KernelMonitor.TABLE_DELETION.matcher(line).replaceFirst("$1"))
                    .isEqualTo("220");
        }
        assertThat("10.244.0.0/16 dev ipsec0 table 220 proto static")
                .doesNotMatch(KernelMonitor.TABLE_DELETION);
    }

    @Test
    void matchesForeignRuleThatMayDivertTraffic() {
        assertThat(KernelMonitor.FOREIGN_RULE.asMatchPredicate())
                .accepts("50:\tfrom all to 10.244.4.0/24 lookup 77 ")
                .accepts("205:\tnot from all fwmark 0xca6c lookup 51820")
                .rejects("90:\tfrom 100.71.0.11 tos 0x14 lookup 222 proto 83 ")
                .rejects("Deleted 50:\tfrom all to 10.244.4.0/24 lookup 77 ");
    }
}
