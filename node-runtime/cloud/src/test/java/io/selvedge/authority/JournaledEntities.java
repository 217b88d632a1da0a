// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.LocalEntityClient;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.persistence.CloudNodeCountCheck;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.node.report.AuditReportSink;
import io.selvedge.node.report.InMemoryReportSink;
import io.selvedge.node.report.InspectableReportSink;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * A report sink backed by real entities and a database journal, both of which a test can restart.
 */
final class JournaledEntities implements InspectableReportSink, AutoCloseable {
  private static final RecordKeyPair KEYS = RecordKeyPair.generate(new SecureRandom());
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .addModule(new JournalJacksonModule())
          .addModule(new JavaTimeModule())
          .build();

  private final JournalSettings settings;
  private volatile Running running;

  private record Running(
      JournalDatabase journal, LocalEntityClient entities, AuditReportSink sink) {}

  JournaledEntities(JournalSettings settings) throws JournalException {
    this.settings = settings;
    this.running = start();
  }

  private Running start() throws JournalException {
    var journal =
        JournalDatabase.open(
            settings, new CloudNodeCountCheck("beijing", "c1", new TreeSet<>(List.of("c1"))));
    var signer = new RecordSigner(KEYS.privateKey(), KEYS.recordKey());
    var entities = new LocalEntityClient(journal, new EntityFactory("beijing", signer));
    return new Running(
        journal, entities, new JournalingReportSink(entities, InstantSource.system()));
  }

  /** Stops all actors, even in the middle of a command, and restarts them from the journal. */
  void restart() throws JournalException {
    close();
    running = start();
  }

  @Override
  public AuditReportSink sink() {
    return (node, message) -> {
      try {
        return running.sink().submit(node, message);
      } catch (RuntimeException stopped) {
        return CompletableFuture.failedFuture(stopped);
      }
    };
  }

  @Override
  public List<InMemoryReportSink.JournalEntry> journal() {
    var journal = new ArrayList<InMemoryReportSink.JournalEntry>();
    for (var row : rows("Node|%")) {
      var node = RecordSubjectId.parse(row.entity().substring("Node|".length()));
      JournaledReports.of(node, read(row, NodeEvent.class)).ifPresent(journal::add);
    }
    return journal;
  }

  /** Returns the journaled events of all Tunnel entities, oldest first. */
  List<TunnelEvent> tunnels() {
    return rows("Tunnel|%").stream().map(row -> read(row, TunnelEvent.class)).toList();
  }

  @Override
  public void close() throws JournalException {
    running.entities().close();
    running.journal().close();
  }

  private record Row(String entity, String json) {}

  private List<Row> rows(String entities) {
    var sql =
        "SELECT persistence_id, event_payload FROM event_journal"
            + " WHERE persistence_id LIKE ? ORDER BY ordering";
    try (var connection = running.journal().reads().getConnection();
        var query = connection.prepareStatement(sql)) {
      query.setString(1, entities);
      var rows = new ArrayList<Row>();
      try (var found = query.executeQuery()) {
        while (found.next()) {
          var json = new String(found.getBytes(2), StandardCharsets.UTF_8);
          rows.add(new Row(found.getString(1), json));
        }
      }
      return rows;
    } catch (SQLException failed) {
      throw new IllegalStateException(failed);
    }
  }

  private static <T> T read(Row row, Class<T> type) {
    try {
      return JSON.readValue(row.json(), type);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
