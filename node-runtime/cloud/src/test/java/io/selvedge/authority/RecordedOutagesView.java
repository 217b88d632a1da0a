// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.api.FabricStatusWithHealth;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Shows which outages the history would record, for tests in other packages. */
public final class RecordedOutagesView {
  private RecordedOutagesView() {}

  /** Returns the starts of the outages that count towards a revocation, if none is recorded. */
  public static Map<String, Instant> offlineSince(FabricStatus status) {
    return HealthMonitor.offlineSince(status, Map.of());
  }

  /** Returns the edges that are recorded as offline if a status lasts for a minute. */
  public static List<String> offlineEdges(FabricStatusWithHealth evaluated) {
    var lost = new HashMap<String, Instant>();
    var now = evaluated.status().at();
    var _ = HealthMonitor.outageChanges(evaluated, Map.of(), lost, now);
    return HealthMonitor.outageChanges(evaluated, Map.of(), lost, now.plusSeconds(60)).stream()
        .flatMap(change -> ((SiteCommand.Observe) change.command()).nodes().stream())
        .toList();
  }
}
