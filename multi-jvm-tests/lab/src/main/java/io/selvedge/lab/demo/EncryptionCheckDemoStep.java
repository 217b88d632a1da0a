// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab.demo;

import io.selvedge.lab.ClearTextCounters;
import io.selvedge.lab.LabException;

/**
 * The demo step that verifies that the underlay counters have seen no unencrypted pod traffic since
 * before the first node started.
 */
record EncryptionCheckDemoStep() implements DemoStep {
  @Override
  public String name() {
    return "no pod traffic was ever sent unencrypted";
  }

  @Override
  public String run(DemoContext context) {
    var counters = context.counters().read();
    if (ClearTextCounters.total(counters) != 0) {
      counters.values().removeIf(count -> count == 0);
      throw new LabException("unencrypted packets (outside ESP) were counted: " + counters);
    }
    return ("all %d clear-text counters on the WAN router, the site gateways and the"
            + " LAN bridges are 0")
        .formatted(counters.size());
  }
}
