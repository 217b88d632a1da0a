// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SoakReportTest {
  @Test
  void reportsALeakButNeitherWarmUpNorASpikeNorARestartedProcess() {
    var samples = new ArrayList<SoakLog.Sample>();
    for (int at = 0; at <= 80; at++) {
      samples.add(threads(at, "leaking", 1, 55 + at));
      samples.add(threads(at, "steady", 2, at == 80 ? 500 : Math.min(at, 40)));
      samples.add(threads(at, "restarted", at < 60 ? 3 : 4, at));
    }

    var report = new SoakReport(1, 80, Map.of(), List.of(), 0, List.of(), Map.of(), samples);

    assertThat(report.growth())
        .containsExactly(
            new SoakReport.Growth("leaking", SoakMetric.AGENT_THREADS, 100, 130),
            new SoakReport.Growth("steady", SoakMetric.AGENT_THREADS, 40, 40));
    assertThat(report.summary()).last().asString().contains("+30.0% on leaking");
  }

  private static SoakLog.Sample threads(long at, String node, long process, int value) {
    return new SoakLog.Sample(at, SoakMetric.AGENT_THREADS, node, process, value);
  }
}
