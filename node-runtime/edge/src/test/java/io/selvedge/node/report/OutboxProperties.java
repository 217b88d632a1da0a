// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

/** Runs the outbox contract against an in-memory sink that never fails. */
class OutboxProperties extends OutboxContract {
  @Override
  protected InspectableReportSink newSink(long seed) {
    return InspectableReportSink.ofMemory();
  }
}
