// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import java.util.List;

class InMemoryReportSinkTest extends AuditReportSinkContract {
  private final InMemoryReportSink sink = new InMemoryReportSink(100);

  @Override
  protected AuditReportSink sink() {
    return sink;
  }

  @Override
  protected List<Long> journaled() {
    return sink.journal().stream().map(each -> ((InMemoryReportSink.Entry) each).number()).toList();
  }
}
