// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;

/** Runs the charon contract with the ESP plugin against kernel ESP. */
@EnabledIf(
    value = "io.selvedge.driver.ipsec.KernelIpsecIT#kernelSupportsEsp",
    disabledReason = "this kernel has no ESP; deploy/validation/debian-kernel.sh runs it in QEMU")
@Tag("kernel")
class KernelPeerIT extends CharonSupervisorContract {
  @Override
  EspBackend esp() {
    return EspBackend.USERSPACE;
  }

  @Override
  EspBackend peerEsp() {
    return EspBackend.KERNEL;
  }
}
