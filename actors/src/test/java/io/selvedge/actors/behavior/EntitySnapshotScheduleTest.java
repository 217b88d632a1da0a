// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.fabric.FabricEntity;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Cidr;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.TimestampedAuditReport;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntitySnapshotScheduleTest {
  @ParameterizedTest
  @CsvSource({"0,1000", "1999,1000", "2000,2000", "10000,8000"})
  void snapshotsALargerFabricLessOften(int nodes, int interval) {
    var entity = new FabricEntity(FabricFixture.signer());
    var state =
        entity.evolve(
            entity.empty(), new FabricEvent.Created("beijing", 1, Cidr.parse("100.64.0.0/16")));
    for (int i = 0; i < nodes; i++) {
      state = entity.evolve(state, new FabricEvent.NodeAdded("n" + i, "uid-" + i, 1));
    }

    assertThat(EntitySnapshotSchedule.interval(state)).isEqualTo(interval);
  }

  @ParameterizedTest
  @CsvSource({"2,100", "1600,200", "10000,800"})
  void snapshotsANodeWithMorePeersLessOften(int peers, int interval) {
    var entity =
        new NodeEntity(new RecordSubjectId("beijing", "connector"), FabricFixture.signer());
    var state = entity.evolve(entity.empty(), new NodeEvent.EpochOpened(1, 7, Instant.EPOCH));
    for (int i = 1; i <= peers; i++) {
      var report =
          new Report.Tunnel(
              new RecordSubjectId("beijing", "uid-" + i),
              Report.TunnelStage.PLANNED,
              Report.PathKind.NONE,
              AuditEventCause.of("planned"));
      var what = new TimestampedAuditReport(Instant.EPOCH, HybridTimestamp.ZERO, report);
      state = entity.evolve(state, new NodeEvent.Reported(new ReportId(1, i), what, Instant.EPOCH));
    }

    assertThat(EntitySnapshotSchedule.interval(state)).isEqualTo(interval);
  }
}
