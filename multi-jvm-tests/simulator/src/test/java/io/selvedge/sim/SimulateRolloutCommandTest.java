// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the simulated rollout to 1,000 edges in 200 sites, of which a tenth is offline. */
@Tag("slow")
class SimulateRolloutCommandTest {
  @Test
  void takesAtMostATwentiethOfTheSerialTime() {
    var out = new StringWriter();
    int code =
        new CommandLine(new SimulateCommand()).setOut(new PrintWriter(out)).execute("rollout");
    System.out.println("FIGURE " + out);
    assertThat(code).isZero();
    var lines = out.toString().lines().toList();
    assertThat(lines.get(0))
        .contains("at most 100 nodes at once", "901 of 1001 nodes updated, 0 pending, 100 offline");
    assertThat(lines.get(1)).contains("at most 1 nodes at once");
    assertThat(Double.parseDouble(lines.get(2).replace("ratio: ", ""))).isBetween(0.01, 0.05);
  }
}
