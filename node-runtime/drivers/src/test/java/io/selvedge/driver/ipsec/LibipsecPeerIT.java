// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import org.junit.jupiter.api.Tag;

/** Runs the charon contract with the ESP plugin against libipsec. */
@Tag("kernel")
class LibipsecPeerIT extends CharonSupervisorContract {
  @Override
  EspBackend esp() {
    return EspBackend.USERSPACE;
  }

  @Override
  EspBackend peerEsp() {
    return EspBackend.LIBIPSEC;
  }
}
