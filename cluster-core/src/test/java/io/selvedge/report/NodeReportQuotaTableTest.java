// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.RecordSubjectId;
import io.selvedge.wire.ReportMessage;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the conditions under which a cloud node earns journal quota. */
class NodeReportQuotaTableTest {
  @ParameterizedTest
  @CsvSource({"false, true, 3", "false, false, 1", "true, true, 0"})
  void earnsQuotaOnlyForNewReportsFromNonCloudNodes(
      boolean fromCloudNode, boolean isNew, int earned) {
    var quotas = new NodeReportQuotaTable();
    var cloudQuota = quotas.ofCloudNode(new RecordSubjectId("beijing", "hub"), 0);
    var node = new RecordSubjectId("beijing", "other");
    var other = fromCloudNode ? quotas.ofCloudNode(node, 0) : quotas.of(node);
    spendAll(cloudQuota);

    for (int nonce = 1; nonce <= 3; nonce++) {
      other.answered(
          new ReportMessage.OpenEpoch(nonce, 0),
          new ReportAck.EpochOpened(isNew ? nonce : 1, 0, false));
    }

    assertThat(spendAll(cloudQuota)).isEqualTo(earned);
  }

  private static int spendAll(NodeReportQuota quota) {
    int messages = 0;
    for (; !quota.isExhausted(Instant.EPOCH); messages++) {
      quota.spend(new ReportMessage.OpenEpoch(1, 0));
    }
    return messages;
  }
}
