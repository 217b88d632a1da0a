// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.Driver;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.OpaqueResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kernel")
class NftDriverNetnsIT extends NftContract {
    private final NetworkNamespace node = NetworkNamespace.create("machine-nft");
    @TempDir private Path state;

    @AfterEach
    void delete() {
        node.close();
    }

    @Override
    protected Driver<FilterResource> openDriver() {
        return new NftDriver(node.commands(), state);
    }

    @Override
    protected void drift(FilterResource resource) throws IOException {
        if (resource instanceof FilterResource.FixedRules) {
            node.exec("nft flush chain inet selvedge judge");
            return;
        }
        var lost =
                NftIntervalMerger.of(
                        List.of(NftFilterElement.of(resource).findFirst().orElseThrow()));
        var all = NftTable.parse(node.exec("nft -j list table inet selvedge")).cover();
        // A covered element is not in the set itself, so delete the installed elements that overlap
        // it.
        for (var element : all.installed()) {
            var box = lost.installed().first().tuple();
            if (element.set() == lost.installed().first().set()
                    && element.tuple().isV6() == box.isV6()
                    && element.tuple().overlaps(box)) {
                var name = element.set().nftName(element.isV6());
                nft("delete element inet selvedge %s { %s }".formatted(name, element.tuple()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "delete table inet selvedge",
                "add chain inet selvedge foreign",
                "insert rule inet selvedge forward accept",
                "add set inet selvedge foreign { type mark; }",
                "add table inet selvedge { flags dormant; }",
                "flush table inet selvedge",
                "delete set inet selvedge covered4",
                "add element inet selvedge pairs4 { 1.1.1.1 . 2.2.2.2-2.2.2.9 }",
                "add element inet selvedge pairs4 { 1.1.1.1 . 2.2.2.2 comment \"x\" }",
                "add element inet selvedge own4 { 1.1.1.1-1.1.1.9 }",
                "flush set inet selvedge cluster6",
                "flush set inet selvedge covered4"
            })
    void detectsAndRevertsTampering(String command) throws IOException {
        reconcile(firstPlan());
        nft(command);
        assertThat(diffTo(firstPlan()).isEmpty()).isFalse();
        reconcile(firstPlan());
        assertApplied(firstPlan());
    }

    /** The kernel reports no event when a counter changes, so the cached listing remains valid. */
    @Test
    void keepsPacketsCountedAfterCachedListingWhenReplacingTable() throws IOException {
        reconcile(firstPlan());
        var driver = new NftDriver(node.commands(), state, () -> 0);
        assertThat(HostResource.keys(driver.observe())).contains(SKELETON.key());
        nft("add chain inet selvedge count { type filter hook output priority 0; }");
        nft("add rule inet selvedge count icmp type echo-request counter name pair_dropped");
        node.exec("ping -c1 127.0.0.1");
        Files.delete(state.resolve("nft.seal"));
        assertThat(HostResource.keys(driver.observe())).contains("skeleton altered");

        driver.apply(diffTo(firstPlan()));

        assertApplied(firstPlan());
        assertThat(driver.read()).containsEntry("pair_dropped", new NftCounter(1, 84));
    }

    @Test
    void leavesElementAddedAfterObserveToNextReconcile() throws IOException {
        reconcile(firstPlan());
        var driver = openDriver();
        var elements = new ArrayList<HostResource>(driver.observe());
        var skeleton = elements.stream().filter(OpaqueResource.class::isInstance).toList();
        skeleton.forEach(elements::remove);

        nft("add element inet selvedge pairs4 { 1.1.1.1 . 2.2.2.2 }");

        driver.apply(new HostResourceDiff<>(elements, List.of()));

        assertThat(HostResource.keys(driver.observe()))
                .hasSize(2)
                .containsAll(HostResource.keys(skeleton));
        reconcile(firstPlan());
        assertApplied(firstPlan());
    }

    @Test
    void replacesTableOnceAndKeepsElementsWhenFingerprintIsLost() throws IOException {
        reconcile(firstPlan());
        Files.delete(state.resolve("nft.seal"));
        var diff = diffTo(firstPlan());
        assertThat(diff.add()).extracting(each -> each.resource()).containsExactly(SKELETON);
        assertThat(HostResource.keys(diff.remove())).containsExactly("skeleton altered");
        openDriver().apply(diff);
        assertApplied(firstPlan());
    }

    @Test
    void emptyPlanRemovesAlteredTable() throws IOException {
        reconcile(firstPlan());
        nft("add chain inet selvedge foreign");
        reconcile(List.of());
        assertThat(node.exec("nft list ruleset")).isEmpty();
    }

    @Test
    void keepsForeignTables() throws IOException {
        nft("add table inet foreign { chain c { type filter hook input priority 0; } ; }");
        var foreign = node.exec("nft list ruleset");
        reconcile(firstPlan());
        reconcile(secondPlan());
        reconcile(List.of());
        assertThat(node.exec("nft list ruleset")).isEqualTo(foreign);
    }

    @Test
    void addsElementWithoutRecreatingChains() throws IOException {
        reconcile(firstPlan());
        var handle = chainHandle();
        var changed = new ArrayList<>(firstPlan());
        changed.add(pair("10.244.1.0/24", "10.244.77.0/24"));
        reconcile(changed);
        assertApplied(changed);
        assertThat(chainHandle()).isEqualTo(handle);
    }

    @Test
    void appliesThousandPairsAtOnce() throws IOException {
        var many = new ArrayList<FilterResource>(firstPlan());
        for (int i = 0; i < 1000; i++) {
            many.add(
                    pair("10.250.%d.0/24".formatted(i % 250), "10.25%d.0.0/24".formatted(i / 250)));
        }
        reconcile(many);
        assertApplied(many);
        reconcile(firstPlan());
        assertApplied(firstPlan());
    }

    private String chainHandle() {
        return node.exec("nft -a list chain inet selvedge judge").lines().toList().get(1);
    }

    private void nft(String command) {
        node.exec("nft -f -", command + "\n");
    }
}
