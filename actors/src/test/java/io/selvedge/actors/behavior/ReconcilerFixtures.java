// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.authority.ReferenceAuthority;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.model.Payload;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;

/**
 * Converts test fabrics to the input of an {@link IntentReconciler}, and reads the resulting
 * records and journal events.
 */
public final class ReconcilerFixtures {
  private ReconcilerFixtures() {}

  public static IntentReconciler.DesiredState desiredState(FabricFixture fabric) {
    ReferenceAuthority.DesiredState desiredState = fabric.desiredState();
    var keys = new TreeMap<String, NodeKeys>();
    desiredState
        .registrations()
        .forEach((name, pair) -> keys.put(name, new NodeKeys(pair.recordKey(), pair.ikeKey())));
    return new IntentReconciler.DesiredState(
        desiredState.intent(), keys, desiredState.localRoutes());
  }

  static <P extends Payload> List<P> payloads(Collection<SignedRecord> records, Class<P> type) {
    return records.stream()
        .map(record -> record.decode().map(DecodedRecord::payload).orElseThrow())
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  static long countEvents(JournalDatabase journal) throws SQLException {
    return count(
        journal, "SELECT count(*) FROM event_journal WHERE persistence_id NOT LIKE '/sharding%'");
  }

  static long count(JournalDatabase journal, String sql) throws SQLException {
    try (var connection = journal.reads().getConnection();
        var statement = connection.createStatement();
        var rows = statement.executeQuery(sql)) {
      rows.next();
      return rows.getLong(1);
    }
  }
}
