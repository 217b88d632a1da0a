// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.testing.NetworkNamespace;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link KernelMonitor} with nftables events from a real kernel. */
@Tag("kernel")
class KernelMonitorNetnsIT {
    private static final String TABLE =
            """
            table inet selvedge {
              set ports { type inet_service; elements = { 1, 2 }; }
              chain judge { tcp dport @ports accept; }
            }
            """;

    private final NetworkNamespace node = NetworkNamespace.create("machine-k");
    private final AtomicInteger changes = new AtomicInteger();
    private final AtomicInteger foreign = new AtomicInteger();

    @AfterEach
    void deleteNamespace() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "delete element inet selvedge ports { 1 }",
                "flush chain inet selvedge judge",
                "insert rule inet selvedge judge accept",
                "add table inet selvedge { flags dormant; }",
                "flush ruleset"
            })
    void reportsChangesToManagedTable(String command) {
        try (var _ = startMonitor()) {
            node.exec("nft -f -", command);

            await().until(() -> changes.get() > 0);
            assertThat(foreign).hasValue(0);
        }
    }

    @Test
    void reportsForeignRulesAndIgnoresAddedSetElements() {
        try (var kernel = startMonitor()) {
            node.exec("nft -f -", "add element inet selvedge ports { 3 }");
            node.exec("iptables -A FORWARD -j DROP");
            await().until(() -> foreign.get() == 1);
            node.exec("iptables -F");

            await().until(() -> foreign.get() == 2);
            awaitIdle(kernel);
            assertThat(changes).hasValue(0);
        }
    }

    private KernelMonitor startMonitor() {
        node.exec("nft -f -", TABLE);
        var kernel = node.inside(() -> new KernelMonitor(node.commands(), Set.of()));
        await().until(() -> kernel.changes() > 0);
        awaitIdle(kernel);
        kernel.onChange(changes::incrementAndGet);
        kernel.onForeignRule(foreign::incrementAndGet);
        return kernel;
    }

    private static void awaitIdle(KernelMonitor kernel) {
        var last = new AtomicLong();
        await().during(Duration.ofMillis(1_200))
                .until(() -> last.getAndSet(kernel.changes()) == last.get());
    }
}
