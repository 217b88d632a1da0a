// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import org.junit.jupiter.api.Tag;

/** Runs the charon contract with libipsec. */
@Tag("kernel")
class LibipsecIT extends UserspaceIpsecIT {
  @Override
  EspBackend esp() {
    return EspBackend.LIBIPSEC;
  }
}
