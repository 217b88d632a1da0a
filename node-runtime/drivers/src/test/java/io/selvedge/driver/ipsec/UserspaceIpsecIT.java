// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.Commands;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kernel")
class UserspaceIpsecIT extends CharonContract {
    @Override
    Esp esp() {
        return Esp.USERSPACE;
    }

    @Test
    void n12_whoEncryptedInUserspaceGoesOnAndANewNodeTriesTheKernel() throws IOException {
        var auto = new Charon(settings("left", leftNamespace), Esp.AUTO);
        assertThat(auto.ensureRunning()).as("started another daemon").isFalse();
        killLeftDaemon();
        auto.ensureRunning();
        assertThat(auto.esp()).isEqualTo(Esp.USERSPACE);
        auto.stop();

        leftCharon = new Charon(settings("new", leftNamespace), Esp.AUTO);
        leftCharon.ensureRunning();
        assertThat(leftCharon.esp())
                .isEqualTo(KernelIpsecIT.isPossible() ? Esp.KERNEL : Esp.USERSPACE);
    }

    @Test
    void n12_theKernelIsHadOrRefusedWithWhatToDo() throws IOException {
        var kernel = new Charon(settings("left", leftNamespace), Esp.KERNEL);
        if (KernelIpsecIT.isPossible()) {
            assertThat(kernel.ensureRunning()).as("started another daemon").isTrue();
            assertThat(kernel.esp()).isEqualTo(Esp.KERNEL);
        } else {
            assertThatThrownBy(kernel::ensureRunning)
                    .hasMessageContaining("esp4 and esp6, or write auto");
            assertThat(kernel.process()).as("the daemon that was already running").isNotNull();
        }
    }

    @Test
    void p8_lostRoutesComeBackThoughTheFirstLookWasInVain() throws IOException {
        connect();
        leftNamespace.ip("route", "flush", "table", "220");
        leftCharon.routing().doubt();
        leftCharon.routing().keep(List.of(), this::esp);

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> {
                    assertThat(left().associations()).isNotEmpty();
                    assertThat(leftNamespace.exec("", "ip", "route", "show", "table", "220"))
                            .contains("10.50.2.0/24");
                });
    }

    @Test
    void p8_routesAreSaidToBeBackOnceAndOnlyWhenTheyAre() throws IOException {
        connect();
        var said = new ArrayList<String>();
        var routing = new DaemonRouting(settings("left", leftNamespace), said::add);
        var listed = left().associations();
        leftNamespace.ip("route", "flush", "table", "220");

        routing.keep(listed, this::esp);
        assertThat(said).as("messages before the daemon has restored the routes").isEmpty();
        await().atMost(Duration.ofSeconds(30))
                .until(() -> {
                    routing.keep(listed, this::esp);
                    return !said.isEmpty();
                });
        routing.doubt();
        routing.keep(listed, this::esp);

        assertThat(said).singleElement().asString().endsWith("routes in table 220; put back");
    }

    @Test
    void n12_aDaemonWorksInBatchesWhilePacketsComeInBulk() throws IOException {
        var batching = new SchedBatch(new Commands(List.of()));
        var pid = Long.toString(Objects.requireNonNull(leftCharon.process()).pid());
        batching.count(0, 0, leftCharon::process);

        batching.count(2L * SchedBatch.PACKETS_PER_SECOND, 1_000, leftCharon::process);
        assertThat(leftNamespace.exec("", "chrt", "-ap", pid))
                .contains("SCHED_BATCH")
                .doesNotContain("SCHED_OTHER");
        batching.count(2L * SchedBatch.PACKETS_PER_SECOND + 100, 2_000, leftCharon::process);
        assertThat(leftNamespace.exec("", "chrt", "-ap", pid)).doesNotContain("SCHED_BATCH");
    }
}
