// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fuzzes the packet library of the ESP plugin. A failing input is saved in the module's target. */
@Tag("slow")
class EspPluginFuzzIT {
  @Test
  void findsNoFault() throws IOException {
    var seed = "-seed=" + System.getProperty("selvedge.test.seed", "1");

    assertThat(EspPluginIT.runTests("fuzz", seed, "-runs=50000", "-artifact_prefix=target/"))
        .contains("Done 50000 runs");
  }
}
