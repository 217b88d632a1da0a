// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.Community;
import io.selvedge.postgres.TestDatabase;
import java.io.IOException;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The events of the authority's entities as read from the journal after a failover test.
 *
 * @param sequenceNumbers the sequence numbers of the events of each entity, in order
 * @param revisions the declared revisions of each Community
 * @param published all published records, in no particular order
 * @param addresses all allocated fabric addresses
 */
record JournalContents(
    Map<String, List<Long>> sequenceNumbers,
    Map<String, List<Long>> revisions,
    List<CloudProcessMessage.Published> published,
    List<IpAddress> addresses) {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .addModule(new JournalJacksonModule())
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .build();
  private static final String EVENTS =
      "SELECT persistence_id, sequence_number, event_ser_manifest, event_payload"
          + " FROM event_journal WHERE persistence_id NOT LIKE '/sharding%'"
          + " ORDER BY persistence_id, sequence_number";

  static JournalContents read(TestDatabase database)
      throws SQLException, IOException, ClassNotFoundException {
    var contents =
        new JournalContents(new TreeMap<>(), new TreeMap<>(), new ArrayList<>(), new ArrayList<>());
    try (var connection =
            DriverManager.getConnection(database.jdbcUrl(), database.user(), database.password());
        var statement = connection.createStatement();
        var rows = statement.executeQuery(EVENTS)) {
      while (rows.next()) {
        contents.add(rows);
      }
    }
    return contents;
  }

  private void add(ResultSet row) throws SQLException, IOException, ClassNotFoundException {
    var entity = row.getString(1);
    sequenceNumbers.computeIfAbsent(entity, _ -> new ArrayList<>()).add(row.getLong(2));
    switch (JSON.readValue(row.getBytes(4), Class.forName(row.getString(3)))) {
      case ResourceEvent.Declared(var version, Community _) ->
          revisions.computeIfAbsent(entity, _ -> new ArrayList<>()).add(version.revision());
      case ResourceEvent.Published(var record) ->
          published.add(CloudProcessMessage.Published.of(record));
      case FabricEvent.Published(var record) ->
          published.add(CloudProcessMessage.Published.of(record));
      case FabricEvent.AddressAllocated(var _, var address) -> addresses.add(address);
      case NodeEvent.Published(var record) ->
          published.add(CloudProcessMessage.Published.of(record));
      case FabricEvent _, NodeEvent _, ResourceEvent _, TunnelEvent _ -> {}
      default -> throw new IOException("not an entity event: " + row.getString(3));
    }
  }
}
