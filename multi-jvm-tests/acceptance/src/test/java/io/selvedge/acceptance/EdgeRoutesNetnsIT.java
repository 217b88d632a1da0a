// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ip.IpDriver;
import io.selvedge.driver.ip.ProbeNamespace;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Scope;
import io.selvedge.plan.BesideFlannel;
import io.selvedge.plan.Diff;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a cloud agent turns the records of 10,000 edges into kernel routes, using a real network namespace.
 */
@Tag("kernel")
class EdgeRoutesNetnsIT {

    private static final int EDGES = 10_000;

    private final NetworkNamespace node = NetworkNamespace.create("edge-routes");
    private final IncrementalPlanner planner =
            new IncrementalPlanner(Fabrics.subject(1), BesideFlannel.DEFAULTS);
    private final IpDriver driver =
            new IpDriver(
                    node.commands(),
                    HostConfig.sysctls(),
                    BesideFlannel.DEFAULTS.forwarders(),
                    new ProbeNamespace(node.commands(), "none"));

    @AfterEach
    void delete() throws IOException {
        node.close();
    }

    @Test
    void allAreRoutedChangedAndWithdrawn() throws IOException {
        node.exec("ip link add flannel.1 up type vxlan id 1 dstport 8472");
        var view = BesideFlannel.view(EDGES);
        bring("10,000 prefixes", view, Set.of());
        assertThat(routed()).isEqualTo(EDGES);

        var changes = new HashMap<Scope, List<DecodedRecord>>();
        IntStream.range(2, 1_002)
                .forEach(edge ->
                        changes.putAll(
                                BesideFlannel.regranted(
                                        edge, BesideFlannel.pods(2 * EDGES + edge), false)));
        view = view.update(changes);
        assertThat(bring("1,000 of them changed", view, Set.of())).isEqualTo(2_000);
        assertThat(bring("none changed", view, Set.of())).isZero();
        assertThat(routed()).isEqualTo(EDGES);

        bring("all withdrawn", view, Set.of(BesideFlannel.pods(0).gateway()));
        assertThat(routed()).isZero();
    }

    @Test
    void aBridgeThatWasOursIsLeftToTheOtherCni() throws IOException {
        node.exec("ip link add cni0 up type bridge");
        node.exec("ip link set cni0 alias " + IpDriver.PODS_ALIAS);
        node.exec("ip address add 10.0.1.1/24 dev cni0");
        var plan = planner.next(BesideFlannel.view(1));
        driver.apply(Diff.between(driver.observe(), plan.ip()));
        assertThat(Diff.between(driver.observe(), plan.ip()).isEmpty()).isTrue();
        assertThat(node.commands().run("", "ip", "address", "show", "cni0"))
                .contains("10.0.1.1/24");
    }

    private long routed() throws IOException {
        return node.commands()
                .run("", "ip", "route", "show", "table", "223")
                .lines()
                .filter(route -> route.contains("flannel.1"))
                .count();
    }

    private int bring(String what, View view, Set<IpAddress> silent) throws IOException {
        long began = System.nanoTime();
        var diff =
                Diff.between(
                        driver.observe(),
                        BesideFlannel.HOST.routed(planner.next(view), silent).ip());
        driver.apply(diff);
        System.out.printf(
                "FIGURE cloud agent, %s: %.2f s%n", what, (System.nanoTime() - began) / 1e9);
        return diff.size();
    }
}
