// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the charon contract with the ESP plugin. */
@Tag("kernel")
class UserspaceIpsecIT extends CharonSupervisorContract {
  @Override
  EspBackend esp() {
    return EspBackend.USERSPACE;
  }

  @Test
  void autoModeUndoesAConfiguredBackendButKeepsAFallback() throws IOException {
    var auto = new CharonSupervisor(settings("left", leftNamespace), EspBackend.AUTO);
    assertThat(auto.ensureRunning()).as("replaced the daemon of the earlier setting").isTrue();
    if (KernelIpsecIT.kernelSupportsEsp()) {
      assertThat(auto.esp()).isEqualTo(EspBackend.KERNEL);
    } else {
      assertThat(auto.selection().fallbackReason()).contains("kernel ESP is unavailable");
      assertThat(auto.ensureRunning()).as("replaced the daemon again").isFalse();
      killLeftDaemon();
      auto.ensureRunning();
      assertThat(auto.esp()).isEqualTo(EspBackend.USERSPACE);
      assertThat(auto.selection().fallbackReason()).contains("kernel ESP is unavailable");
    }
    auto.stop();

    leftCharon = new CharonSupervisor(settings("new", leftNamespace), EspBackend.AUTO);
    leftCharon.ensureRunning();
    assertThat(leftCharon.esp())
        .isEqualTo(KernelIpsecIT.kernelSupportsEsp() ? EspBackend.KERNEL : EspBackend.USERSPACE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"kill -KILL $$", "echo Cannot allocate memory >&2; exit 2"})
  void autoModeDecidesNothingAfterATemporaryError(String failure) throws IOException {
    leftCharon.stop();
    var real = settings("new", leftNamespace);
    var script = "case \"$*\" in *\"type xfrm\"*) %s;; esac; exec \"$@\"".formatted(failure);
    var launcher = new ArrayList<>(real.launcher());
    launcher.addAll(List.of("sh", "-c", script, "sh"));
    var failing =
        new CharonSupervisor(
            new CharonSettings(real.directory(), real.binary(), launcher), EspBackend.AUTO);
    leftCharon = new CharonSupervisor(real, EspBackend.AUTO);

    assertThatThrownBy(failing::ensureRunning).hasMessageContaining("ip link add");

    assertThat(failing.isInstalled()).isFalse();
    leftCharon.ensureRunning();
    assertThat(leftCharon.esp() == EspBackend.KERNEL).isEqualTo(KernelIpsecIT.kernelSupportsEsp());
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
    leftCharon.routing().repairIfDue(List.of(), List::of, this::esp);

    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> {
          assertThat(left().listSas()).isNotEmpty();
          assertThat(leftNamespace.exec("", "ip", "route", "show", "table", "220"))
              .contains("10.50.2.0/24");
        });
  }

  @Test
  void doesNotRestoreRoutesOfTunnelsThatHaveJustEnded() throws IOException {
    connect();
    var listed = left().listSas();
    leftNamespace.ip("route", "flush", "table", "220");

    new CharonRouteRestorer(settings("left", leftNamespace), _ -> {})
        .repairIfDue(listed, List::of, this::esp);

    await()
        .during(Duration.ofSeconds(2))
        .until(() -> leftNamespace.exec("", "ip", "route", "show", "table", "220").isBlank());
  }

  @Test
  void reportsRestoredRoutesOnceAndOnlyAfterRestore() throws IOException {
    connect();
    var messages = new ArrayList<String>();
    var routing = new CharonRouteRestorer(settings("left", leftNamespace), messages::add);
    var listed = left().listSas();
    leftNamespace.ip("route", "flush", "table", "220");

    routing.repairIfDue(listed, () -> listed, this::esp);
    assertThat(messages).as("messages before the daemon has restored the routes").isEmpty();
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          routing.repairIfDue(listed, () -> listed, this::esp);
          return !messages.isEmpty();
        });
    routing.requestCheck();
    routing.repairIfDue(listed, () -> listed, this::esp);

    assertThat(messages)
        .singleElement()
        .asString()
        .startsWith("restored missing routing state")
        .endsWith("routes in table 220");
  }
}
