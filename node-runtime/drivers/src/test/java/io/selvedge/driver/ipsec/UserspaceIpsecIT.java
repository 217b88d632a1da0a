// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kernel")
class UserspaceIpsecIT extends CharonSupervisorContract {
    @Override
    EspBackend esp() {
        return EspBackend.USERSPACE;
    }

    @Test
    void autoModeKeepsUserspaceEspButPrefersKernelOnNewNode() throws IOException {
        var auto = new CharonSupervisor(settings("left", leftNamespace), EspBackend.AUTO);
        assertThat(auto.ensureRunning()).as("started another daemon").isFalse();
        killLeftDaemon();
        auto.ensureRunning();
        assertThat(auto.esp()).isEqualTo(EspBackend.USERSPACE);
        auto.stop();

        leftCharon = new CharonSupervisor(settings("new", leftNamespace), EspBackend.AUTO);
        leftCharon.ensureRunning();
        assertThat(leftCharon.esp())
                .isEqualTo(
                        KernelIpsecIT.kernelSupportsEsp()
                                ? EspBackend.KERNEL
                                : EspBackend.USERSPACE);
    }

    @Test
    void switchesToKernelEspOrFailsWithHint() throws IOException {
        var kernel = new CharonSupervisor(settings("left", leftNamespace), EspBackend.KERNEL);
        if (KernelIpsecIT.kernelSupportsEsp()) {
            assertThat(kernel.ensureRunning()).as("started another daemon").isTrue();
            assertThat(kernel.esp()).isEqualTo(EspBackend.KERNEL);
        } else {
            assertThatThrownBy(kernel::ensureRunning)
                    .hasMessageContaining("esp4 and esp6, or set ipsec.backend = auto");
            assertThat(kernel.process()).as("the daemon that was already running").isNotNull();
        }
    }

    @Test
    void restoresLostRoutesWhenFirstCheckFindsNoSas() throws IOException {
        connect();
        leftNamespace.ip("route", "flush", "table", "220");
        leftCharon.routing().requestCheck();
        leftCharon.routing().repairIfDue(List.of(), this::esp);

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> {
                    assertThat(left().listSas()).isNotEmpty();
                    assertThat(leftNamespace.exec("", "ip", "route", "show", "table", "220"))
                            .contains("10.50.2.0/24");
                });
    }

    @Test
    void reportsRestoredRoutesOnceAndOnlyAfterRestore() throws IOException {
        connect();
        var messages = new ArrayList<String>();
        var routing = new CharonRouteRestorer(settings("left", leftNamespace), messages::add);
        var listed = left().listSas();
        leftNamespace.ip("route", "flush", "table", "220");

        routing.repairIfDue(listed, this::esp);
        assertThat(messages).as("messages before the daemon has restored the routes").isEmpty();
        await().atMost(Duration.ofSeconds(30))
                .until(() -> {
                    routing.repairIfDue(listed, this::esp);
                    return !messages.isEmpty();
                });
        routing.requestCheck();
        routing.repairIfDue(listed, this::esp);

        assertThat(messages)
                .singleElement()
                .asString()
                .startsWith("restored missing routing state")
                .endsWith("routes in table 220");
    }

    @Test
    void usesSchedBatchWhilePacketRateIsHigh() throws IOException {
        var batching = new IkeCpuSchedulingTuner(new CommandRunner(List.of()));
        var pid = Long.toString(Objects.requireNonNull(leftCharon.process()).pid());
        batching.recordPacketCount(0, 0, leftCharon::process);

        batching.recordPacketCount(
                2L * IkeCpuSchedulingTuner.PACKETS_PER_SECOND, 1_000, leftCharon::process);
        assertThat(leftNamespace.exec("", "chrt", "-ap", pid))
                .contains("SCHED_BATCH")
                .doesNotContain("SCHED_OTHER");
        batching.recordPacketCount(
                2L * IkeCpuSchedulingTuner.PACKETS_PER_SECOND + 100, 2_000, leftCharon::process);
        assertThat(leftNamespace.exec("", "chrt", "-ap", pid)).doesNotContain("SCHED_BATCH");
    }
}
