// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.report.AuditReportSinkContract;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.report.ReportAck.EpochOpened;
import io.selvedge.report.ReportAck.Journaled;
import io.selvedge.wire.ReportMessage.OpenEpoch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the report sink contract against persistent entities, and checks that acknowledged reports
 * survive a restart. Subclasses choose the database.
 */
abstract class JournalingReportSinkContract extends AuditReportSinkContract {
  @TempDir private Path directory;
  private JournaledEntities entities;

  abstract JournalSettings settings(Path directory) throws IOException;

  @BeforeEach
  void open() throws IOException, JournalException {
    entities = new JournaledEntities(settings(directory));
  }

  @AfterEach
  void close() throws JournalException {
    entities.close();
  }

  @Override
  protected AuditReportSink sink() {
    return entities.sink();
  }

  @Override
  protected List<Long> journaled() {
    return entities.journal().stream()
        .map(each -> ((InMemoryReportSink.Entry) each).number())
        .toList();
  }

  @Test
  void resumesFromJournalAfterRestart() throws Exception {
    assertThat(submit(new OpenEpoch(7, 0))).isEqualTo(new EpochOpened(1, 0, true));
    submit(batch(1, 1, 3));
    entities.restart();
    assertThat(submit(batch(1, 1, 3))).isEqualTo(new Journaled(1, 3));
    assertThat(submit(batch(1, 4, 5))).isEqualTo(new Journaled(1, 5));
    assertThat(submit(new OpenEpoch(8, 1))).isEqualTo(new EpochOpened(2, 5, false));
    assertThat(journaled()).containsExactly(1L, 2L, 3L, 4L, 5L);
  }
}
