// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.proto.HealthProto;
import io.selvedge.wire.proto.HlcProto;
import io.selvedge.wire.proto.TimestampedReportProto;
import io.selvedge.wire.proto.TunnelProto;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the decoding of reports from newer software versions and of malformed input. */
class ReportCodecTest {
  private static final HlcProto HLC = HlcProto.newBuilder().setMillis(7).build();

  @Test
  void preservesUnknownReportType() throws MalformedRecordException {
    var newer = Bytes.ofHex("0801" + "12020807" + "fa010178");
    var read = ReportCodec.decode(newer);
    assertThat(read.report()).isEqualTo(new Report.Unknown(newer));
    assertThat(read.hlc()).isEqualTo(new HybridTimestamp(7, 0));
    assertThat(ReportCodec.encode(read)).isEqualTo(newer);
  }

  @Test
  void decodesUnknownStageAsUnknownReport() throws MalformedRecordException {
    var tunnel = TunnelProto.newBuilder().setPeer("beijing/edge1").setStage(9).setPathKind(1);
    var bytes =
        Bytes.of(
            TimestampedReportProto.newBuilder()
                .setHlc(HLC)
                .setTunnel(tunnel)
                .build()
                .toByteArray());
    assertThat(ReportCodec.decode(bytes).report()).isEqualTo(new Report.Unknown(bytes));
  }

  @Test
  void decodesUnknownHealthAsUnknownReport() throws MalformedRecordException {
    var proto =
        TimestampedReportProto.newBuilder()
            .setHlc(HLC)
            .setHealth(HealthProto.newBuilder().setLevel(5));
    var bytes = Bytes.of(proto.build().toByteArray());
    assertThat(ReportCodec.decode(bytes).report()).isEqualTo(new Report.Unknown(bytes));
  }

  @Test
  void rejectsMalformedInput() {
    for (var hex :
        List.of("ff", "0801" + "1202" + "08ff", "120208074200", "12020807" + "1a030a01ff")) {
      assertThatExceptionOfType(MalformedRecordException.class)
          .as(hex)
          .isThrownBy(() -> ReportCodec.decode(Bytes.ofHex(hex)));
    }
    for (var hex : List.of("", "1200", "12061000180022")) {
      assertThatExceptionOfType(MalformedRecordException.class)
          .as(hex)
          .isThrownBy(() -> ReportMessageCodec.decode(Bytes.ofHex(hex)));
    }
  }

  @Test
  void transmitsTheVersionOfAStartedAgent() throws Exception {
    var started = new Report.Started("0.2.0", AuditEventCause.of("why"));
    var reported = new TimestampedAuditReport(Instant.EPOCH, HybridTimestamp.ZERO, started);

    assertThat(ReportCodec.decode(ReportCodec.encode(reported))).isEqualTo(reported);
  }

  @Test
  void truncatesLongCause() {
    var cause = AuditEventCause.of("x".repeat(2_000), List.of("a", "b", "c", "d", "e"));
    assertThat(cause.rule()).hasSize(AuditEventCause.TEXT_MAX).endsWith("…");
    assertThat(cause.records()).containsExactly("a", "b", "c", "d");
    var reported =
        new TimestampedAuditReport(
            Instant.EPOCH, HybridTimestamp.ZERO, new Report.Started("", cause));
    assertThat(ReportCodec.encode(reported).size()).isLessThan(400);
  }
}
