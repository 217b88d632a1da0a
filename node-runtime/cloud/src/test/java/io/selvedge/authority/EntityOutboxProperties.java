// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.node.report.InspectableReportSink;
import io.selvedge.node.report.OutboxContract;
import io.selvedge.node.report.OutboxHarness;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.lifecycle.AfterTry;

/** Runs the outbox contract against entities that may crash after any event. */
class EntityOutboxProperties extends OutboxContract {
  private final List<CrashingEntities> used = new ArrayList<>();

  @Override
  protected InspectableReportSink newSink(long seed) {
    var entities = new CrashingEntities(seed);
    used.add(entities);
    return entities;
  }

  @AfterTry
  void assertTunnelEntitiesReceivedAllReports() {
    used.forEach(entities -> entities.checkTunnel(OutboxHarness.NODE, OutboxHarness.PEER));
    used.clear();
  }
}
